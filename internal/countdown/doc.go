// Package countdown lets an actor learn, without blocking, when a known number of other actors have done
// their part. The write-ahead log waits with it for all batches of a produce request.
//
// This package is not part of the supported API.
package countdown
