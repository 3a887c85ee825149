package wal

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Open replays the log in dir, which is created if it does not exist, and starts a new file for further
// entries. A torn tail is ignored. Corruption is refused with a *[CorruptError], a log that has been longer
// with a *[MissingError], the log of a newer program with [ErrNewerFormat], and a new log on a full disk with
// [ErrNoSpace]. Nobody else may use dir at the same time.
func Open(fsys vfs.FS, dir string, o Options) (*WAL, error) {
	o = o.withDefaults(dir)
	w := &WAL{options: o, dir: directory{fsys: fsys, path: dir}, index: newEntryIndex()}
	w.writer.dir, w.notices.keeper = &w.dir, o.Keeper
	w.spares = sparePool{dir: &w.dir, minSpares: o.Spares, fullBytes: o.FileBytes, fileBytes: o.InitialFileBytes}
	err := w.open()
	if err == nil {
		return w, nil
	}
	w.closeFiles()
	return nil, fmt.Errorf("open write-ahead log: %w", err)
}

func (w *WAL) open() error {
	if err := w.dir.checkNames(w.options.MinPosition); err != nil {
		return err
	}
	mkdir := vfs.MkdirAllSync
	if w.options.IsRootDurable && path.Dir(w.dir.path) == path.Clean(w.options.Root) {
		mkdir = vfs.MkdirSync
	}
	if err := mkdir(w.dir.fsys, w.dir.path); err != nil {
		return err
	}
	var err error
	if w.dir.names, err = w.dir.fsys.OpenDir(w.dir.path); err != nil {
		return err
	}
	// A process that died may have renamed files without the names being durable. From here on files are
	// reused that the newest one does not need, so a power failure after that must not make the newest
	// disappear.
	if err := w.dir.names.Sync(); err != nil {
		return err
	}
	logs, spares, err := w.dir.list()
	if err != nil {
		return err
	}
	if len(logs) > 0 {
		if err := w.recover(logs[len(logs)-1]); err != nil {
			return err
		}
	}
	w.spares.inodes.open(&w.dir)
	if err := w.spares.adopt(spares); err != nil {
		return err
	}
	if err := w.spares.resumeGrowth(w.current); err != nil {
		return err
	}
	w.spares.resumeShrunk(w.options.Keeper != nil)
	w.spares.measure(w.index.headBytes())
	if err := w.retire(logs); err != nil {
		return err
	}
	if err := w.spares.secureAll(w.index.files); err != nil {
		return err
	}
	if err := w.migrate(); err != nil {
		return err
	}
	if err := w.restoreReserve(); err != nil {
		return err
	}
	if err := w.leaveDamagedFiles(); err != nil && !errors.Is(err, ErrNoSpace) {
		return err
	}
	if err := w.gather(); err != nil {
		return err
	}
	return w.Maintain()
}

// recover replays the newest file and those it needs. It changes nothing.
func (w *WAL) recover(sequence uint64) error {
	r := newRecovery(&w.dir, w.options, false)
	err := r.run(sequence, w.dir.logPath(sequence))
	w.index, w.current, w.skipped, w.dropped = r.index, r.newest, r.skipped, r.dropped
	w.writer.frame, w.writer.durable, w.writer.digest = r.frame, r.frame, r.index.digest()
	return cmp.Or(err, r.refusal)
}

func sortedKeys[K ~uint32 | ~uint64, V any](m map[K]V) []K {
	keys := slices.AppendSeq(make([]K, 0, len(m)), maps.Keys(m))
	slices.Sort(keys)
	return keys
}
