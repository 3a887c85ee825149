// Package job has the record headers of jobs in work queues, and of their dead letters. The check of a
// produce and the index of a queue both use it, so they agree on each due time. It is pure, and any package
// above protocol may import it.
//
// This package is not part of the supported API.
package job
