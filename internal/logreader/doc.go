// Package logreader reads a partition at its leader, from any offset. A franz-go consumer does not serve for
// that: it has one position for each partition, reads ahead of it, and hides batches and retried errors.
//
// A Reader sends the requests, and Leaders finds the brokers to send them to. Nothing is retried here, since
// each caller has its own time limit. Any package may import it.
//
// This package is not part of the supported API.
package logreader
