// Package bench holds what the benchmark programs share: measuring a process, delaying its fsyncs, and the
// results that they exchange as JSON. README.md has the commands and the method.
//
//	peers    the harness, which starts the systems, runs the scenarios and reports
//	load     the client, in its own process, so that its CPU time is separate from the broker's
//	floor    a minimal server that does only a broker's unavoidable work
//	jobs     the load on a work queue, which the clients of Chronik and NATS share
//	kafka    the Maven file that pins Apache Kafka
//	mirror   the benchmarks of a standby
//	nats     the NATS server and its client, as a separate module
//	tables   the generator of the published tables
//
// This package is not part of the supported API.
package bench
