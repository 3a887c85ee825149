// Package walactor is the actor that owns the write-ahead log: it commits the appends of all Raft groups of a
// node together.
//
//	Card
//	Name      wal
//	Parent    storage
//	Children  place-<n>, eight at most, which write the data of groups elsewhere; sync-<n>, four at most, which
//	          sync the log while it goes on
//	Owns      the wal.WAL, its files included
//	On panic  the node stops, since it is unknown what reached the disk. On panic of a child its data goes
//	          into the log, or the log syncs itself
//	Loses     nothing that was answered; what was not is refused with kit.ErrStopped
//	Mailbox   batched: one turn takes all waiting messages
//	Blocks    on disk
//	Receives  Append, Load, Embed (groups), Pins, Release, Subscribe (janitor), placed, synced (children),
//	          readOn (itself)
//	Sends     Appended, Loaded, Embedded, Pinned, Released (askers), Grown (subscribers), Failed (parent)
//
// A turn encodes all appends of the mailbox into one frame, writes it with one system call, syncs once, and
// then answers all in the order of their arrival. Very large turns are split, so that a frame stays smaller
// than a file. Where syncs take long, the next frame is written and synced meanwhile (flights.go).
//
// # Data that is written once
//
// Large entries bypass the log if their group has a Placer and there are enough of them in the turn to be
// worth the sync of another file (place.go). The Placer writes their data to where the group's machine will
// need it, that file is synced, and only then the frame is written, which refers to the data. Children do
// that, each for some of the groups, while the log goes on for all others (detour.go); a child writes several
// files before it syncs the first (place_child.go). So partitions that are flooded wait for their files, and
// those that are not do not. Whatever such a group sends meanwhile comes next.
//
// Embed copies such data into the log when its place is needed for something else.
//
// Load keeps its place in the order of the mailbox: it sees everything that was appended before it, durable,
// and nothing that comes later. So it waits while data of its group is being placed. That makes it the
// barrier at which a rebuilt group picks up its state. Its answer may take several turns: each reads only a
// few MiB, since no appends are committed meanwhile.
//
// A checkpoint that a group captured before a Load, but that the janitor brings after it, is refused with
// ErrOutlived: the log must not change without the incarnation that has loaded it knowing (lives.go).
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
// A timer outside of the actor logs a sync that takes longer than a second while it is still going on.
package walactor
