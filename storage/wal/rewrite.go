package wal

import (
	"errors"
	"fmt"
	"math"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// rewriteName is the file of Rewrite until it is complete.
	rewriteName = "rewrite.tmp"
	// lostFrames is more than the frames of two files. Rewrite skips so many numbers, because other nodes
	// remember the lost frames and would take the directory for an older copy.
	lostFrames = 1 << 25
)

// Rewrite replaces the state of the log in dir with states, whose entries must follow their checkpoints
// without a gap. It writes one new file that needs no older one, so a power failure leaves the old state or
// the new one. It changes no other log file and does not use Options.Keeper. The next Open hands all older
// files to its keeper, which serves the checkpointed batches in them and deletes the others; so copy the
// files in Inspection.Damage first if they are to be preserved.
func Rewrite(fsys vfs.FS, dir string, o Options, states []State) error {
	o.Keeper = nil
	if err := newWAL(fsys, dir, o).rewrite(states); err != nil {
		_ = fsys.Remove(path.Join(dir, rewriteName)) // If it stays, the next attempt overwrites it.
		return fmt.Errorf("rewrite the write-ahead log: %w", err)
	}
	return nil
}

func (w *WAL) rewrite(states []State) error {
	if err := vfs.MkdirAllSync(w.dir.fsys, w.dir.path); err != nil {
		return err
	}
	logs, _, err := w.dir.list()
	if err != nil {
		return err
	}
	f := &file{path: path.Join(w.dir.path, rewriteName), sequence: newestSequence(logs, w.options.MinPosition) + 1}
	previous, err := w.dir.predecessorOf(f.sequence)
	if err != nil {
		return err
	}
	f.incarnation = w.options.Incarnation()
	f.seed = seedOf(f.incarnation)
	w.current, w.index.files[uint32(f.sequence)], w.version = f, f, fileVersion
	w.frame = max(previous.frame, w.options.MinPosition.Frame) + lostFrames
	if f.handle, err = w.dir.fsys.Create(f.path); err != nil {
		return err
	}
	if err := errors.Join(w.writeStates(states), f.handle.Close()); err != nil {
		return err
	}
	if err := w.dir.fsys.Rename(f.path, w.dir.logPath(f.sequence)); err != nil {
		return err
	}
	return w.dir.fsys.SyncDir(w.dir.path)
}

// writeStates writes and syncs a head, a frame with the entries of each group, and an empty last frame.
func (w *WAL) writeStates(states []State) error {
	var frames [][]Update
	for _, s := range states {
		w.index.groups[s.Group] = &group{id: s.Group, hard: s.Hard, conf: s.ConfState, checkpoint: s.Checkpoint}
		if len(s.Entries) > 0 {
			frames = append(frames, []Update{{Group: s.Group, Entries: s.Entries}})
		}
	}
	f := w.current
	w.digest = w.index.digest()
	head := w.encodeHead(f, nil)
	if _, err := f.handle.WriteAt(head, 0); err != nil {
		return err
	}
	w.frame, f.end = w.frame+1, alignUp(int64(len(head)), alignment)
	for _, updates := range append(frames, nil) {
		if err := w.plan.make(&w.index, updates); err != nil {
			return err
		}
		if f.end+w.plan.bytes > math.MaxUint32-pageSize {
			return errors.New("the entries after the checkpoints exceed 4 GiB")
		}
		w.durable = w.frame // That is true by the time the file has its name.
		if err := w.writeFrame(updates); err != nil {
			return err
		}
	}
	return f.handle.Sync()
}
