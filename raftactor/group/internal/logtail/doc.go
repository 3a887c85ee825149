// Package logtail keeps the durable end of a Raft log in memory, as the raft.Storage of one replica, and
// accounts for that memory across the groups of a node. It does no I/O and does not decide which entries to
// trim. Only package group imports it.
//
// This package is not part of the supported API.
package logtail
