// Package throttle is the replication throttle for partition reassignment. It limits the rate of snapshot
// transfers, so that network and disks stay available for clients.
//
// A new replica always begins with a snapshot. The Raft entries that follow it are not limited: they are what
// producers have written during the transfer.
//
// The moves of the reconciler have a limit of their own, which an operator sets or Adaptive finds.
//
// A Limit is evaluated repeatedly, so a running transfer follows a new rate within a second. The package
// blocks its callers, so it is for I/O goroutines and not for actors. Imported by raftactor and
// actors/broker.
//
// This package is not part of the supported API.
package throttle
