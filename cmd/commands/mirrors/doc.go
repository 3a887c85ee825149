// Package mirrors is chronik-server mirror, which makes a cluster the standby of another one and switches
// between them. The nodes do the work (actors/ops/mirror), so a command may be interrupted at any moment. It
// reads the source only through a node, and needs no credentials for it.
//
//	add.go      add and reverse: the plan, and the adoption of topics that are there already
//	save.go     saves the records that only the former source has
//	switch.go   promote, failover and remove
//	status.go   status
//	verify.go   verify
//	logs.go     reads the records of both clusters
//
// This package is not part of the supported API.
package mirrors
