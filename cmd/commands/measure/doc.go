// Package measure implements the commands ping and bench. ping measures the produce and fetch latency of
// single records, and bench measures throughput and latency under load. Unless --topic is given, both use a
// temporary topic and delete it afterwards, even when they are interrupted.
//
// This package is not part of the supported API.
package measure
