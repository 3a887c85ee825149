// Package queues checks work queues on complete nodes, through the commands and franz-go's share consumer.
// The tests run in virtual time, so their bounds on delays hold on any machine. Nothing imports this package.
//
// This package is not part of the supported API.
package queues
