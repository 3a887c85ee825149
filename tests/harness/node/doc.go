// Package node runs the real server as a subprocess, for tests that kill it, limit its resources or fill its
// disk. The package takes the binary from Go's build cache, starts it on a reserved port that stays the same
// across restarts, and collects its log. It kills only the processes that it started.
//
// It uses no Kafka client. Only tests below tests/ import it.
//
// This package is not part of the supported API.
package node
