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
	if err := rewrite(&directory{fsys: fsys, path: dir}, o.withDefaults(dir), states); err != nil {
		_ = fsys.Remove(path.Join(dir, rewriteName)) // If it stays, the next attempt overwrites it.
		return fmt.Errorf("rewrite the write-ahead log: %w", err)
	}
	return nil
}

func rewrite(dir *directory, o Options, states []State) error {
	if err := vfs.MkdirAllSync(dir.fsys, dir.path); err != nil {
		return err
	}
	logs, _, err := dir.list()
	if err != nil {
		return err
	}
	sequence := newestSequence(logs, o.MinPosition) + 1
	previous, err := dir.predecessorOf(sequence)
	if err != nil {
		return err
	}
	f := newFile(sequence, fileVersion, o)
	f.path = path.Join(dir.path, rewriteName)
	if f.handle, err = dir.fsys.Create(f.path); err != nil {
		return err
	}
	writer := frameWriter{dir: dir, frame: max(previous.frame, o.MinPosition.Frame) + lostFrames}
	if err := errors.Join(writer.writeStates(f, states), f.handle.Close()); err != nil {
		return err
	}
	if err := dir.fsys.Rename(f.path, dir.logPath(sequence)); err != nil {
		return err
	}
	return dir.fsys.SyncDir(dir.path)
}

// writeStates writes and syncs a head, a frame with the entries of each group, and an empty last frame.
func (w *frameWriter) writeStates(f *file, states []State) error {
	x := newEntryIndex()
	var frames [][]Update
	for _, s := range states {
		x.groups[s.Group] = &group{id: s.Group, hard: s.Hard, conf: s.ConfState, checkpoint: s.Checkpoint}
		if len(s.Entries) > 0 {
			frames = append(frames, []Update{{Group: s.Group, Entries: s.Entries}})
		}
	}
	w.digest = x.digest()
	head := w.encodeHead(f, &x, nil)
	if _, err := f.handle.WriteAt(head, 0); err != nil {
		return err
	}
	w.advance(f, int64(len(head)))
	for _, updates := range append(frames, nil) {
		if err := w.plan.make(&x, updates); err != nil {
			return err
		}
		if f.end+w.plan.bytes > math.MaxUint32-pageSize {
			return errors.New("the entries after the checkpoints exceed 4 GiB")
		}
		w.durable = w.frame // That is true by the time the file has its name.
		if err := w.write(f, updates); err != nil {
			return err
		}
	}
	return f.handle.Sync()
}
