// Package requests builds the Kafka requests that several of Chronik's clients send, and walks their
// responses. Each Add function appends a partition to a request. Consecutive partitions of one topic share
// the topic's entry, so callers add them in the order of their topics.
//
// It sends nothing. Requests for the offsets of whole groups have a version that Chronik's brokers accept,
// and the versions of all others are left to the caller. Any package may import it.
//
// This package is not part of the supported API.
package requests
