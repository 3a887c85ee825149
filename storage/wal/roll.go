package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// roll makes everything durable and starts the next file, with space for a frame of the given size. The
// order matters:
//
//  1. The current file is synced: the new head will say that it is complete up to its end.
//  2. The head is written to a spare and synced under the spare's name. A crash until here leaves a spare.
//  3. The spare gets its .wal name, and the directory is synced. From here on it is the newest file.
//  4. The owner notes, outside of this directory, that there is this file. A log that lacks it is refused
//     from now on; before, nothing was in it that the file before lacks.
//  5. Only now are files reused that the new head does not name.
func (w *WAL) roll(bytes int64) error {
	if err := w.Sync(); err != nil {
		return err
	}
	return w.start(bytes)
}

// start does the steps 2 to 5.
func (w *WAL) start(bytes int64) error {
	live, headBytes := w.index.liveFiles(), w.index.headBytes()
	w.spares.measure(headBytes)
	s, err := w.spares.prepare(headBytes + bytes)
	if err != nil {
		return err
	}
	f := newFile(w.nextSequence(), w.version, w.options)
	f.handle, f.path, f.capacity = s.handle, w.dir.logPath(f.sequence), s.size
	head := w.writer.encodeHead(f, &w.index, live)
	if err := w.spares.writeHead(s, head); err != nil {
		return err
	}
	if err := w.dir.publish(s.path, f.path); err != nil {
		if _, missing := w.dir.fsys.Stat(s.path); !vfs.IsNotExist(err) || !vfs.IsNotExist(missing) {
			return w.dir.fail(err)
		}
		w.spares.take()
		if err := w.spares.replaceRemoved(s.handle); err != nil {
			return err
		}
		return w.start(bytes)
	}
	w.spares.take()
	w.writer.advance(f, int64(len(head)))
	w.current = f
	w.index.files[uint32(f.sequence)] = f
	w.replayFiles.publish(live, f)
	w.pipeline.open(w.dir.fsys, f.path, w.options.Syncs)
	if err := w.recordPosition(); err != nil {
		return err
	}
	return w.recycle()
}

func (w *WAL) nextSequence() uint64 {
	next := uint64(1)
	if w.current != nil {
		next = w.current.sequence + 1
	}
	if next >= 1<<32 {
		panic("BUG: got more than 2^32 log files, want that to take a few million years")
	}
	return next
}

// writeHead writes the head into a spare and syncs it. A full disk leaves the spare a spare.
func (p *sparePool) writeHead(s spare, head []byte) error {
	padded := make([]byte, alignUp(int64(len(head)), pageSize))
	copy(padded, head)
	write := func() error {
		_, err := s.handle.WriteAt(padded, 0)
		return err
	}
	if err := p.writeInPlace(write, true); err != nil {
		return fmt.Errorf("write head of %s: %w", s.path, err)
	}
	return p.dir.checkSync("head of "+s.path, s.handle.Sync())
}
