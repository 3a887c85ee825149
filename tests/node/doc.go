// Package node runs the real server as a process of its own, for tests that kill it, starve it or fill its
// disk. It takes the binary from Go's build cache, starts it on a reserved port that stays the same over
// restarts, reads its log and ends only what it started.
//
// It uses no Kafka client. Only tests below tests/ import it.
package node
