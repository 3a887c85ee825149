package storage

import (
	"errors"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Inspected is the data directory of a node that does not run, and whose WAL may be damaged.
type Inspected struct {
	Dir    *datadir.Dir
	Log    *wal.Inspection
	LogDir string
	Shared *partitionlog.Shared // has been fed by the replay

	storage *storage
	options wal.Options
}

// Inspect locks a data directory and replays its WAL as far as it can be read. It repairs nothing. Like a
// start, it refuses a WAL that is absent or foreign. The caller must close the result.
func Inspect(config Config) (*Inspected, error) {
	s := newStorage(config.withDefaults())
	dir, err := s.config.Parent.OpenUnrestored(s.config.FS, s.config.Dir, s.config.NodeID)
	if err != nil {
		return nil, err
	}
	i := &Inspected{Dir: dir, LogDir: s.logDir(dir), storage: s}
	if err := i.replay(); err != nil {
		return nil, errors.Join(s.refusal(dir, err), i.Close())
	}
	return i, nil
}

func (i *Inspected) replay() error {
	s := i.storage
	minimum, err := minPositionOf(i.Dir)
	if err != nil {
		return err
	}
	if err := s.lockLog(i.Dir, minimum); err != nil {
		return err
	}
	i.options = s.logOptions(i.Dir, minimum)
	i.Shared = s.shared
	if i.Log, err = wal.Inspect(s.config.FS, i.LogDir, i.options); err != nil {
		return err
	}
	if missing, is := errors.AsType[*wal.MissingError](i.Log.Refusal); is && missing.Absent {
		return missing
	}
	return nil
}

// Rewrite calls wal.Rewrite. Only Close may follow; OpenStopped works afterwards. The state of a replicated
// group must come from group.Salvaged.
func (i *Inspected) Rewrite(states []wal.State) error {
	return wal.Rewrite(i.storage.config.FS, i.LogDir, i.options, states)
}

// MarkSalvaged durably records that this member of a cluster may have forgotten whole groups. Their replicas
// then abstain like those that group.Salvaged has changed. Call it before Rewrite, and not for a single node.
func (i *Inspected) MarkSalvaged() error { return i.Dir.SetSalvaged(i.Dir.Salvaged() || !i.Log.Exact) }

// Close releases the directory.
func (i *Inspected) Close() error { return i.storage.unlock(i.Dir) }
