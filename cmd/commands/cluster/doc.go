// Package cluster implements the commands that operate Chronik's nodes and do not use the Kafka protocol.
//
//	cluster   shows status and plan, checks readiness, and changes membership and replica placement
//	tree      draws the supervision tree of a node
//	fault     injects faults into the actors of a test node
//	recover   forces a single-voter metadata quorum after the quorum is lost (unclean recovery)
//
// The first three call the HTTP admin API of a running node. The last changes the data directory of a stopped
// node. Only cmd/chronik-server imports the package.
//
// This package is not part of the supported API.
package cluster
