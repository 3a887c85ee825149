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
//	Receives  Register, Unregister, Captured (groups), Copied (catchup), Wanted (cleaner, tier),
//	          CheckpointNow (broker), walactor.Grown, Pinned, Appended, Released (wal), flush, sweep, again,
//	          look, late (private)
//	Sends     Capture, Checkpointed (groups), CheckpointsMade (asker), walactor.Subscribe, Pins, Append,
//	          Release (wal)
//
// A round begins when the log has grown beyond its limit, a group has copied as much from another replica,
// the disk is nearly full, somebody asks, or there was no round for a quarter of an hour. The janitor asks
// the log which groups hold the oldest entries. It then asks these groups, those that copy, and those that
// somebody wants checkpointed, a few at a time, for their state (Capture). Each group answers at once with
// Captured. That message contains a function that makes the group's files durable, which is the slow part,
// and the janitor runs it. Then the checkpoint goes into the log, and once it is durable there the group is
// told (Checkpointed).
//
// Flushes never run in parallel, and other messages are handled between two of them, so a round over
// thousands of groups neither floods the disk nor delays others. A group that does not answer before the
// deadline is left out of this round. A group whose flush fails learns that from the errors of its own files,
// not from the janitor.
//
// The last round of a node that stops must not take longer than it saves at the next start. So it covers only
// groups that have much to replay, and has a time limit (CheckpointNow.Within).
//
// A group may fail and be rebuilt while its files are flushed. Its checkpoint then belongs to an earlier
// incarnation, and the log refuses it (walactor.ErrOutlived); the next round asks the new one.
package janitor
