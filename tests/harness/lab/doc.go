// Package lab runs a cluster of real server processes for tests that start, stop, kill, freeze and wipe
// nodes. Package internal/chaos/localcluster lays the nodes out and starts them, as for the commands dev and
// chaos. This package collects their logs, and queries them through the Kafka and admin APIs.
//
// Every wait ends on a condition, with Patience as its timeout. A warning in a node's log fails the test,
// unless the test expects that warning or a slow machine can cause it.
//
// Package tests/harness/load generates the client load. Only tests below tests/ import lab.
//
// This package is not part of the supported API.
package lab
