// Package mover is the actor that copies a replica to another shard of its node, or removes what a replica
// has left on a shard. It also has the Table in which the moves of a node are published.
//
//	actor     mover-<topic>-<index>
//	parent    partitions
//	children  none
//	owns      the directory of one partition on a shard on which its replica does not run
//	on panic  the replica manager removes the unfinished copy, and tries again after a backoff
//	loses     the copy
//	mailbox   one by one
//	blocks    on both disks, for one chunk or one flush; on one disk while it removes a directory
//	receives  applier.SnapshotOpened, group.Transferred, walactor.Appended, step, holdOver
//	sends     applier.OpenSnapshot, group.Transfer (the Raft group), janitor.Wanted
//
// # A move
//
// The copy is a partitionlog.Recopy, as in the repair of a damaged replica, and gets snapshot transfers from
// the running replica. The mover writes it instead of the applier, so that a slow destination delays no
// client. The replica manager makes the switch (replicamanager/move_switch.go).
//
//	step                                                          after a crash the replica is on
//	rounds: each copies what was applied during the last one      the source
//	the source writes a checkpoint, so that few entries are left  the source
//	a leader with other replicas transfers its leadership         the source
//	the last round, during which the source writes no checkpoint  the source
//	the replica stops, and its Raft state is loaded               the source
//	the destination's WAL gets that state, with the copy          the source
//	the list of shards names the destination                      the destination
//	the replica starts there; the source is removed               the destination
//
// Whatever is on the other shard after a crash is a Leftover, and a move that was requested begins again.
//
// This package is not part of the supported API.
package mover
