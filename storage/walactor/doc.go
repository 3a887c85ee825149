// Package walactor is the actor that owns the write-ahead log (WAL). It does group commit: the appends of all
// Raft groups of a node share one write and one fsync.
//
//	Card
//	Name      wal
//	Parent    storage
//	Children  sync-<n>, four at most, which run pipelined fsyncs
//	Owns      the wal.WAL, its files included
//	On panic  the node stops, since it is unknown what reached the disk. On panic of a child the log syncs
//	          itself
//	Loses     nothing that was answered; what was not fails with an error of kit
//	Mailbox   batched: one turn takes all waiting messages
//	Blocks    on disk
//	Receives  Append, Load (groups), Pins, Release, Subscribe (janitor), Reuse, MakeRoom, Erase (sorter),
//	          Abandon (scrubber), synced (children), endDelay (groups), readOn,
//	          proveDurable, probeDisk (itself)
//	Sends     Appended, Loaded, Pinned, Released, Erased (callers), Grown (subscribers), Failed (parent)
//
// A turn encodes all appends in the mailbox into one frame, writes it sequentially, fsyncs once, and
// then replies in the order of arrival. Very large turns are split, so that a frame stays smaller than a
// file. If fsyncs are slow, or frames have a MiB or more, the next frame is written while the last one syncs
// (sync_pipeline.go). The batches of one produce request share a frame (frame_delay.go).
//
// # Loading a group
//
// Load keeps its position in the mailbox order: it returns all earlier appends, durable, and no later ones.
// That makes Load the barrier at which a rebuilt group picks up
// its state. It may take several turns, each of which reads only a few MiB, since no appends are committed
// during a read.
//
// Each Load starts a new generation of its group. A checkpoint that was captured before a Load but arrives
// after it is rejected with ErrStaleGeneration, because the WAL must not change unknown to the generation
// that has loaded it (generations.go).
//
// # Errors
//
// After a failed write or sync the log is never used again: everything is answered with ErrFailed, and the
// parent gets Failed once.
//
// A full disk, a lack of file descriptors, or an update that contradicts the log affects one group only. That
// group's Append is answered with wal.ErrNoSpace or a *wal.UpdateError, and so is everything it sends after
// that, because later updates build on the missing one: a commit index must not become durable without its
// entries. Load ends this. Checkpoints and removals are always accepted, since they free space.
//
// A timer outside of the actor logs a turn or a pipelined fsync that takes longer than a second, while it is
// still going on. With Config.ProbeInterval an idle log writes and fsyncs one page, so a disk that hangs or
// fails is found without any append.
//
// This package is not part of the supported API.
package walactor
