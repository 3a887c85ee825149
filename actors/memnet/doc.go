// Package memnet is an in-memory network: listeners and connections without sockets, ports or file
// descriptors. Embedded nodes and test clusters use it in place of TCP.
//
// An address is any HOST:PORT. The host need not exist, and port 0 picks a free port of that host. Each
// direction of a connection buffers at most 64 KiB, so a slow reader applies backpressure to the writer, as
// socket buffers do. Deadlines work, data that was written before Close can still be read, and CloseWrite
// half-closes a connection.
//
// To simulate a network partition, give each node its own Host, and call Host.Cut and Host.Heal, or
// Host.CutLink. No other fault is simulated: data is never delayed or reordered.
//
// net.Pipe cannot serve this purpose. It has no listener and no buffer, so two ends that write at the same
// time block each other.
//
// The package knows nothing of Kafka or actors, and any package may import it. This package is part of the
// supported API.
package memnet
