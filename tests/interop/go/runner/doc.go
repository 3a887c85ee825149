// Package runner tests one Kafka client in the same way as all others. It begins with the client's own topics
// over all codecs, and continues with topics that other clients wrote. It prints a line for each topic that
// it made and for each failure, and the counts.
//
// This package is not part of the supported API.
package runner
