// Package lab runs a cluster of real server processes for tests that start, stop, kill, freeze and wipe its
// nodes. It writes their configuration, keeps their logs, queries them as clients and operators do, and ends
// only what it started.
//
// Its waits end on a condition and have one deadline, Patience. A warning in a node's log fails the test
// unless the test expects it or a slow machine can cause it.
//
// It produces no load: that is tests/cluster/load. Only tests below tests/ import it.
package lab
