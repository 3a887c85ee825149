// Package applier is the actor that applies committed Raft entries to a replicated state machine. It also
// defines what a state machine implements: Machine, Preparer, and Snapshotter for snapshot transfer. The core
// of a group decides what is committed. The applier does the work that may block on disk, so a slow state
// machine delays responses but not Raft.
//
// It does not interpret terms, indexes or entries, and does not repair a machine: one that fails takes its
// group down, and both are rebuilt from the last checkpoint. Imported by raftactor and raftactor/group, and
// by the packages that implement a Machine.
//
//	Name      applier
//	Parent    group-<name>
//	Children  none
//	Owns      the Machine, index, term and membership that its state stands for
//	On panic  its group fails too (escalation) and the host rebuilds both. After a hang the replica is
//	          offline until the turn ends, since the turn may still write to the files
//	Loses     what was applied since the last checkpoint; it is applied again from the write-ahead log.
//	          Waiters get group.ErrLostLeadership
//	Mailbox   batched: all Applies that wait become one call of the machine
//	Blocks    on disk, in the Machine
//	Receives  Apply, Position, DiscardRecopy (group), janitor.Capture, janitor.Checkpointed (janitor, through
//	          the group), OpenSnapshot (host, through the group), Have, Take, Finish (catchup)
//	Sends     Applied, unless the Apply is Silent (group), Proposed (callers), janitor.Captured (janitor),
//	          SnapshotOpened (host), Held, Taken, Finished (catchup)
//
// This package is not part of the supported API.
package applier
