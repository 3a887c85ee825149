// Package requests builds the Kafka requests that several of Chronik's clients send, and walks their
// responses. Each Add function appends a partition to a request. Consecutive partitions of one topic share
// the topic's entry, so callers add them in the order of their topics.
//
// It sends nothing, and leaves the version of a request to the caller. Any package may import it.
//
// This package is not part of the supported API.
package requests
