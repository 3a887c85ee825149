// Package lab runs a cluster of real server processes for tests that start, stop, kill, freeze and wipe
// nodes. It writes the nodes' configuration, collects their logs, and queries them through the Kafka and
// admin APIs. It kills only the processes that it started.
//
// Every wait ends on a condition, with Patience as its timeout. A warning in a node's log fails the test,
// unless the test expects that warning or a slow machine can cause it.
//
// Package tests/harness/load generates the client load. Only tests below tests/ import lab.
//
// This package is not part of the supported API.
package lab
