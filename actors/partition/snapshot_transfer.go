package partition

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Snapshot transfer brings a replica up to date that is too far behind for the Raft log. The snapshot of a
// partition is a range of offsets. The records that the replica has are committed and therefore correct, so
// only the missing ones are sent, directly from the leader's segments to the replica's. During and after
// the transfer the log may be ahead of the entries passed to Apply, which recognizes those by their
// offsets. Commands need no such care: a log start offset that is already further ahead stays where it is.
//
// If compaction has removed more than a range of offsets can express, the whole log is re-replicated into a
// new one, which replaces the old one when its checkpoint is durable (Machine.Checkpointed).
//
// The tables, unless they are empty, follow the chunks of the log (tables_snapshot.go).

var _ applier.Snapshotter = (*Machine)(nil)

// Have implements applier.Snapshotter. On a nearly full disk it requests no batches; see low_disk.go.
func (m *Machine) Have() ([]byte, error) {
	switch m.refusing = m.lowDisk(); {
	case !m.refusing:
		return m.log.Have(), nil
	case m.log.View().Size() == 0:
		return nil, applier.ErrLowDisk
	}
	return m.log.HaveAll(), nil
}

// OpenSnapshot implements applier.Snapshotter.
func (m *Machine) OpenSnapshot(have []byte) (applier.SnapshotSource, error) {
	source, err := m.log.OpenSnapshot(have)
	if err != nil {
		return nil, fmt.Errorf("open snapshot of %s: %w", m.replica.Name(), err)
	}
	return m.withTables(source), nil
}

// Restore implements applier.Snapshotter. Readers see the copied records at once, since they are committed.
func (m *Machine) Restore(chunk []byte, first bool) error {
	if m.refusing || m.lowDisk() {
		return m.refuseChunk(chunk, first)
	}
	if err := m.reconfigure(); err != nil {
		return m.snapshotError(err)
	}
	if first {
		m.incoming = incomingTables{}
		m.DiscardRecopy()
	}
	if isTablesChunk(chunk) {
		return m.snapshotError(m.incoming.take(chunk))
	}
	if err := m.log.Restore(chunk, first); err != nil {
		return m.snapshotError(err)
	}
	m.replica.wake()
	return nil
}

// Restored implements applier.Snapshotter.
func (m *Machine) Restored() ([]byte, error) {
	if err := m.incoming.complete(); err != nil {
		return nil, m.snapshotError(err)
	}
	state, err := m.log.Restored()
	if err != nil {
		return nil, m.snapshotError(err)
	}
	return m.restoredTables(state), nil
}

var _ applier.SnapshotSettler = (*Machine)(nil)

// SnapshotSettled implements applier.SnapshotSettler.
func (m *Machine) SnapshotSettled() { m.log.SnapshotSettled() }

// snapshotError returns err if the snapshot source is at fault, since another transfer may succeed. After
// any other error the state machine cannot continue, so it panics, as the applier does when Apply fails.
// The replica is then rebuilt from its last checkpoint.
func (m *Machine) snapshotError(err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("restore %s: %w", m.replica.Name(), err)
	if !errors.Is(err, partitionlog.ErrBadSnapshot) {
		panic(err)
	}
	return err
}
