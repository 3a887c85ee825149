package applier

import "github.com/chronik-go/chronik/storage/wal"

// Entry is a committed proposal. Raft's own entries (the empty one of a new leader, changes of the
// membership) are not shown to a Machine, so indexes have gaps.
type Entry struct {
	Term, Index uint64
	Data        []byte // shared with the log in memory: read only
}

// Machine is the state machine that a Raft group replicates. All methods except the flush function run in the
// turn of the one applier that opened it; a Machine may block on disk.
type Machine interface {
	// Apply applies committed entries in log order and returns one result per entry, which become the
	// answers to their proposals. An error says that the machine cannot go on (disk): the replica fails,
	// and a new Machine is opened from the last checkpoint. Entries after a checkpoint are applied again
	// then, so their effects must not depend on anything but the machine's state and the entry.
	Apply(entries []Entry) ([]any, error)

	// Lead is called exactly when the first entry of a term that this replica leads has been applied:
	// everything of earlier terms is in the machine and nothing of this term has been proposed yet. The
	// Preparer starts from this state and must not share memory that Apply changes.
	Lead(term uint64) Preparer

	// Capture remembers the current state and returns the function that makes it durable. Capture must be
	// cheap; flush runs elsewhere, at the same time as later Applies, and returns the data with which the
	// group opens the machine after a restart. An error of Capture is treated like one of Apply; an error of
	// flush may be temporary, such as a full disk.
	Capture() (flush func() ([]byte, error), err error)

	// Checkpointed says that a state returned by flush is now the one that a restart begins with.
	Checkpointed(machine []byte)

	// Close releases files. Nothing needs to be made durable.
	Close()

	Snapshotter
}

// Snapshotter is the part of a Machine that sends and receives snapshots. A snapshot transfer is incremental:
// the receiver describes what it has, and the sender streams the rest in chunks. The methods run in the
// applier's turn.
type Snapshotter interface {
	// Have describes the state that this machine holds, as the argument for the sender's OpenSnapshot; nil
	// means no state. An error means that the machine cannot receive a snapshot now.
	Have() ([]byte, error)

	// OpenSnapshot captures the current state, and returns a source of everything that a replica with the
	// state have lacks. It must be cheap. The source is read on another goroutine, concurrently with later
	// calls of Apply.
	OpenSnapshot(have []byte) (SnapshotSource, error)

	// Restore stores the next chunk of another replica's snapshot. Chunks arrive in order and hold only
	// committed state. first marks the first chunk, and cancels any unfinished earlier transfer, whose data
	// may stay. An error means that the chunks cannot be used; the machine is unchanged.
	//
	// Apply may later receive entries that the restored state already includes, and must skip them.
	Restore(chunk []byte, first bool) error

	// Restored comes after the last chunk. It makes the state durable and returns the data with which the
	// group opens the machine after a restart, like the flush function of Capture. It may block on disk.
	Restored() (machine []byte, err error)
}

// SnapshotSettler is a Machine that keeps files for the data that Restored has returned, since that data may
// become a checkpoint later than data that was captured after it.
type SnapshotSettler interface {
	// SnapshotSettled says that this can no longer happen.
	SnapshotSettled()
}

// Stream controls a snapshot transfer that delivers its chunks to a callback. It delivers at most one chunk
// for each call of More. Close cancels the transfer.
type Stream interface {
	More() // requests one more chunk
	Close()
}

// SnapshotSource reads a snapshot in chunks. It may be used on any goroutine, but not concurrently.
type SnapshotSource interface {
	// Next returns the next chunk, which belongs to the caller, or io.EOF after the last one.
	Next() ([]byte, error)
	// Close releases the resources of the source.
	Close()
}

// Preparer turns requests into proposals on the leader. It belongs to the turn of the group's core, runs
// right before the proposal enters the log, and is dropped on loss of leadership. Its proposals commit in
// their order and without gaps, or the Preparer is dropped before it prepares anything else.
type Preparer interface {
	Prepare(request any) Prepared
}

// MembershipPreparer is a Preparer whose own entries decide which replicas belong to the group. A replica
// stops when such an entry removes it, so it must not be a voter by then. The target membership follows the
// applied state and lags behind the log. So the leader calls Belongs before it promotes a learner, and
// Removes before it prepares a request.
type MembershipPreparer interface {
	// Belongs reports whether a replica is a member once everything that was proposed is applied.
	Belongs(replica uint64) bool
	// Removes reports whether a request, if it were prepared now, would remove the replica while others
	// remain.
	Removes(request any, replica uint64) bool
}

// Prepared is the outcome of Prepare; the first of these that is set counts.
type Prepared struct {
	Err    error   // refuse the request with it
	Data   []byte  // if not empty: propose this; the answer is the result of Apply. Not to be changed afterwards
	Sum    wal.Sum // checksum of the end of Data, if the machine knows it
	Wait   bool    // propose nothing; send Answer when all earlier proposals are applied
	Answer any     // propose nothing; give this answer now
	// Confirm delays Err or Answer until a quorum has confirmed this replica's leadership. Set it if the
	// response depends on the leader's state, because another leader may have been elected unnoticed.
	Confirm bool
}

// Open opens a machine at the state of a checkpoint; nil stands for a new one. rebuild says that this
// process has had the machine open before, so its files may be ahead of the checkpoint and may have readers.
type Open func(state []byte, rebuild bool) (Machine, error)
