//go:build linux

// Command floor does the unavoidable work of a broker for the bytes of Kafka requests, and nothing else.
// Its cost is the baseline for the broker's.
//
//	floor serve -dir DIR [-bind ADDR]    serve produce and fetch, on a free port, until standard input ends
//	floor sync -dir DIR -bytes N -for T  write N bytes to a preallocated file and fdatasync, again and again
//
// For Produce it reads into reused buffers and checks the CRC-32C of each batch once. It writes all queued
// batches, of whatever partition, to the end of one shared log, starts the writeback of each MiB, and calls
// fdatasync once. Log files are new, and are kept until their topics are deleted. A partition is only a list
// of positions in memory; there is no producer state, Raft log, checkpoint or retention. Fetch is served from
// the log by the goroutine that read the request: large batches by sendfile, small ones by copying.
//
// It speaks just enough of the Kafka protocol for franz-go, and decodes requests with the broker's code. So
// both get requests of the same sizes and concurrency. Replaying recorded frames instead would impose one
// server's pace on the other.
//
// It is not a broker: it recovers nothing after a restart. Only tests/bench/peers runs it.
//
// This package is not part of the supported API.
package main
