// Package janitor is the actor that makes Raft groups write checkpoints, so that the write-ahead log stays
// short, and that watches the free disk space.
//
//	Card
//	Name      janitor
//	Parent    storage
//	Children  none
//	Owns      the current round of checkpoints, the Space figures
//	On panic  stopped and rebuilt by storage, which registers the groups again
//	Loses     the current round; the next one starts with the next file of the log
//	Mailbox   one by one
//	Blocks    on disk: it runs the flushes of the groups, one per turn
//	Receives  Register, Unregister, Captured (groups), Copied (catchup), Wanted (cleaner, tier, sorter),
//	          Seal (sorter), CheckpointNow (broker, sorter), walactor.Grown, Pinned, Appended, Released (wal),
//	          flush, expire, again, look, late (private)
//	Sends     Capture, Checkpointed (groups), CheckpointsMade (caller), walactor.Subscribe, Pins, Append,
//	          Release, MakeRoom (wal)
//
// A round of checkpoints begins when the write-ahead log (WAL) has grown beyond its limit, a group has
// received as many bytes by snapshot transfer, the disk is nearly full, another actor requests it, and every
// quarter of an hour. The janitor asks the WAL which groups hold the oldest entries. It
// sends Capture, a few at a time, to these groups, to those that receive a snapshot, and to those named by
// Wanted. Each group replies at once with Captured, which contains a function that fsyncs the group's files.
// Most partitions have none to fsync. The janitor runs that function. Then the janitor appends the checkpoint
// to the WAL, and sends the group Checkpointed once it is durable.
//
// Flushes never run in parallel, and other messages are handled between two of them, so a round over
// thousands of groups neither floods the disk nor delays others. A group that does not answer before the
// deadline is left out of this round. A group whose flush fails learns that from the errors of its own files,
// not from the janitor.
//
// The last round of a node that stops must not take longer than it saves at the next start. So it has a time
// limit (CheckpointNow.Within).
//
// A group may fail and be rebuilt while its files are flushed. Its checkpoint then belongs to an earlier
// generation, and the log refuses it (walactor.ErrStaleGeneration); the next round asks the new one.
//
// This package is not part of the supported API.
package janitor
