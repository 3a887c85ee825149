package group

import (
	"bytes"
	"errors"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// witnessCheckpoint is the state machine data in every checkpoint of a witness. It marks the WAL state as a
// witness's, because a node may get a data replica where it had a witness, or the reverse. A witness's log
// looks like that of a data replica without proposals; a data replica that took it over would silently lack
// all records up to its end.
var witnessCheckpoint = []byte("witness")

// WasWitness reports whether a state was written by a witness, and so is not that of a partition.
func WasWitness(s wal.State) bool { return bytes.Equal(s.Checkpoint.Machine, witnessCheckpoint) }

// ofAnotherKind reports whether a state was written by a witness and is read by a data replica, or the
// reverse. The new replica has its own id, so Raft allows it to discard that state. It must do so even if the
// state is unreadable: the records that the WAL refers to may already have been deleted with the old
// replica's directory.
func ofAnotherKind(s wal.State, replica uint64) bool {
	return !isNew(s) && WasWitness(s) != IsWitness(replica)
}

// OpenWitness opens the machine of a witness, which does nothing.
func OpenWitness([]byte, bool) (applier.Machine, error) { return witnessMachine{}, nil }

type witnessMachine struct{}

var errWitnessHasNoData = errors.New("a witness has no records")

// Apply implements applier.Machine: entries without data are not shown to machines.
func (witnessMachine) Apply(entries []applier.Entry) ([]any, error) {
	return make([]any, len(entries)), nil
}

// Lead implements applier.Machine.
func (witnessMachine) Lead(uint64) applier.Preparer { panic("BUG: a witness leads, want it to follow") }

// Capture implements applier.Machine.
func (witnessMachine) Capture() (flush func() ([]byte, error), err error) {
	return func() ([]byte, error) { return witnessCheckpoint, nil }, nil
}

// Checkpointed implements applier.Machine.
func (witnessMachine) Checkpointed([]byte) {}

// Close implements applier.Machine.
func (witnessMachine) Close() {}

// Have implements applier.Snapshotter.
func (witnessMachine) Have() ([]byte, error) { return nil, errWitnessHasNoData }

// OpenSnapshot implements applier.Snapshotter. It fails, because a witness has no data.
func (witnessMachine) OpenSnapshot([]byte) (applier.SnapshotSource, error) {
	return nil, errWitnessHasNoData
}

// Restore implements applier.Snapshotter.
func (witnessMachine) Restore([]byte, bool) error { return errWitnessHasNoData }

// Restored implements applier.Snapshotter.
func (witnessMachine) Restored() ([]byte, error) { return nil, errWitnessHasNoData }
