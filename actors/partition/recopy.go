package partition

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// finishBytes is how much one turn of the applier copies from the damaged log.
	finishBytes = 4 << 20
	// maxUnapplied bounds the entries that the WAL keeps for a replica whose log cannot be opened. The replica
	// refuses further batches, and catches up after its repair.
	maxUnapplied = 64 << 20
	// maxMissedCheckpoints bounds the WAL files that these entries pin, since one entry is enough for a file.
	// The janitor asks for a checkpoint with each file beyond its limit.
	maxMissedCheckpoints = 16
)

// pinsTooMuch reports whether a replica whose log cannot be opened has to refuse entries.
func (r *Replica) pinsTooMuch() bool {
	return r.unapplied.Load() > maxUnapplied || r.missed.Load() >= maxMissedCheckpoints
}

// Damaged implements raftactor.Config.Damaged.
func (o *Options) Damaged() map[wal.GroupID]raftactor.Damage {
	damaged := map[wal.GroupID]raftactor.Damage{}
	for id, condition := range o.Shared.DamagedGroups() {
		if damaged[id] = raftactor.Patchable; condition == partitionlog.Unpatchable {
			damaged[id] = raftactor.Unpatchable
		}
	}
	return damaged
}

// AwaitsRepair reports whether the log has damage that other replicas may yet repair.
func (r *Replica) AwaitsRepair() bool { return r.hasPeers() && r.IsDamaged() }

// IsDamaged reports whether the log is open and has known damage.
func (r *Replica) IsDamaged() bool {
	log := r.Log()
	return log != nil && log.Condition() != partitionlog.Intact
}

var _ applier.Recopier = (*Machine)(nil)

// RecopyHave implements applier.Recopier.
func (m *Machine) RecopyHave() ([]byte, uint64, error) {
	if m.log != nil {
		if m.recopyBytes = m.log.View().Size(); m.recopy == nil {
			m.recopy = partitionlog.BeginRecopy(m.log)
		}
	}
	end, size := m.recopy.Progress()
	if err := m.checkRoom(max(0, m.recopyBytes-size)); err != nil {
		return nil, 0, err
	}
	return m.recopy.Have(), uint64(end), nil
}

// checkRoom deletes the copy if it would reach into the reserve of the disk, and so stop the producers.
func (m *Machine) checkRoom(bytes int64) error {
	if fits := m.options.Fits; fits == nil || fits(bytes) {
		return nil
	}
	_, size := m.recopy.Progress()
	m.recopyBytes = max(m.recopyBytes, size+bytes)
	return errors.Join(fmt.Errorf("%w: the copy needs %d bytes beyond the reserve", applier.ErrLowDisk,
		m.recopyBytes), m.recopy.Discard())
}

// RecopyRestore implements applier.Recopier. The tables are in the WAL, and need no copy.
func (m *Machine) RecopyRestore(chunk []byte, first bool) error {
	if isTablesChunk(chunk) {
		return nil
	}
	if err := m.checkRoom(int64(len(chunk))); err != nil {
		return err
	}
	return m.recopy.Restore(chunk, first)
}

// FinishRecopy implements applier.Recopier.
func (m *Machine) FinishRecopy() ([]byte, error) {
	if err := m.checkRoom(0); err != nil {
		return nil, err
	}
	state, err := m.recopy.Finish(finishBytes)
	if err != nil || state == nil {
		return nil, err
	}
	return encodeState(state, &m.tables), nil
}

// DiscardRecopy implements applier.Recopier.
func (m *Machine) DiscardRecopy() {
	if m.recopy == nil {
		return
	}
	if err := m.recopy.Discard(); err != nil { // The next copy, or the next start, deletes it.
		m.options.Log.Warn().Err(err).Str("directory", m.replica.Dir).Msg("cannot remove an unfinished copy")
	}
	m.recopy = nil
}

// substitute is the machine of a replica whose log cannot be opened; see applier.UnreadableError. Its group
// neither leads nor fetches an ordinary snapshot.
type substitute struct{ Machine }

func (o *Options) openSubstitute(r *Replica, checkpoint []byte) (applier.Machine, error) {
	state, table, err := decodeState(checkpoint)
	if err != nil {
		return nil, err
	}
	recopy, err := partitionlog.NewRecopy(o.FS, r.Dir, o.logConfig(r, r.Config()), state)
	return &substitute{Machine{replica: r, options: o, tables: table, recopy: recopy}}, err
}

// Apply implements applier.Machine.
func (s *substitute) Apply(entries []applier.Entry) ([]any, error) {
	for _, entry := range entries {
		s.replica.unapplied.Add(int64(len(entry.Data)))
	}
	return make([]any, len(entries)), nil
}

// Capture implements applier.Machine.
func (s *substitute) Capture() (func() ([]byte, error), error) {
	s.replica.missed.Add(1)
	return nil, nil
}

// Checkpointed implements applier.Machine.
func (*substitute) Checkpointed([]byte) {}

// OpenSnapshot implements applier.Snapshotter.
func (s *substitute) OpenSnapshot([]byte) (applier.SnapshotSource, error) {
	return nil, fmt.Errorf("the sender cannot open its log of %s", s.replica.Name())
}

// Close implements applier.Machine.
func (s *substitute) Close() {
	s.replica.unapplied.Store(0)
	s.recopy.Close()
}
