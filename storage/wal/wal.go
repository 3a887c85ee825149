package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// WAL is an open log. It has one owner; no two of its methods may run at the same time.
type WAL struct {
	options Options
	current *file  // takes the frames
	version uint32 // of new files; see migrate

	dir         directory
	index       entryIndex
	writer      frameWriter
	spares      sparePool
	pipeline    syncPipeline
	notices     noticeQueue
	replayFiles ReplayFiles

	skipped []*CorruptError   // see Skipped
	dropped int64             // see Dropped
	stale   map[vfs.File]bool // see erase.go
}

// Append writes updates as one frame, with one vectored write, not yet durable. It returns an
// *[UpdateError] or [ErrNoSpace] and has not taken anything then; after any other error the log has failed.
// If the sum is more than [MaxAppendBytes] that is an UpdateError too.
func (w *WAL) Append(updates []Update) error {
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if len(updates) == 0 {
		return nil
	}
	if err := w.writer.plan.make(&w.index, updates); err != nil {
		return err
	}
	if err := w.ensureSpace(w.writer.plan.bytes, w.writer.plan.entries > 0); err != nil {
		return err
	}
	position := w.current.end
	write := func() error { return w.writer.write(w.current, updates) }
	if err := w.spares.writeInPlace(write, w.writer.plan.entries == 0); err != nil {
		// A part of the frame may be there. Another one in its place, under the same number, could be torn by a
		// crash so that both make one; the next file has checksums of its own.
		w.current.capacity = w.current.end
		return err
	}
	w.apply(updates, position)
	w.replayFiles.extend(w.current.end)
	return nil
}

// Sync makes everything appended durable. After an error the log has failed.
func (w *WAL) Sync() error {
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if w.writer.durable == w.writer.frame {
		return nil
	}
	if err := w.dir.checkSync(w.current.path, w.current.handle.Sync()); err != nil {
		return err
	}
	w.markDurable(w.writer.frame)
	return nil
}

// Close makes everything durable, notes that it is, and closes the files. A failed log is only closed.
func (w *WAL) Close() error {
	err := w.Sync()
	if err == nil {
		err = w.writeSeal()
	}
	if err == nil {
		err = w.recordPosition()
	}
	w.closeFiles()
	if w.dir.failed == nil {
		w.dir.failed = fmt.Errorf("log is closed: %w", ErrFailed)
	}
	return err
}

// closeFiles ignores errors: what matters is synced, or the log has failed anyway.
func (w *WAL) closeFiles() {
	w.pipeline.close()
	w.index.closeFiles()
	for _, s := range w.spares.files {
		_ = s.handle.Close()
	}
	if w.dir.names != nil {
		_ = w.dir.names.Close()
	}
}

// writeSeal ends the log with an empty frame: only a frame that says so proves that those before it were
// durable. There is nearly always space; without space the log is as good as after a crash.
func (w *WAL) writeSeal() error {
	if !w.fits(frameHeaderSize) {
		return nil
	}
	w.writer.plan.reset()
	if err := w.writer.write(w.current, nil); err != nil {
		return w.dir.fail(err)
	}
	if err := w.Sync(); err != nil {
		return err
	}
	return w.SyncProof() // All frames of an idle file, this one included, may lie in one block.
}

// SyncProof is like ProveDurable, and also makes the proof durable. It takes no space in the log, so it can
// be repeated to see whether an idle disk still works.
func (w *WAL) SyncProof() error {
	if err := w.ProveDurable(); err != nil {
		return err
	}
	if err := w.current.handle.Sync(); !vfs.IsNoSpace(err) { // Only the proof can be lost.
		return w.dir.checkSync(w.current.path, err)
	}
	return nil
}

// ProveDurable writes down that all frames are durable, so that a replay after a crash does not take damage
// in the last ones for a torn write. It does nothing while a frame waits for its sync, or without space.
func (w *WAL) ProveDurable() error {
	if w.dir.failed != nil || w.writer.durable < w.writer.frame {
		return w.dir.failed
	}
	return w.writer.writeProof(w.current)
}

// Groups returns the ids of all groups, ascending.
func (w *WAL) Groups() []GroupID { return w.index.ids() }

// apply applies updates that were just written as a frame at position.
func (w *WAL) apply(updates []Update, position int64) {
	at := position + frameHeaderSize
	for i := range updates {
		u := &updates[i]
		if u.Remove {
			w.index.remove(u.Group)
			w.notices.add(notice{frame: w.writer.frame, group: u.Group, removed: true})
			at += recordHeaderSize
		}
		if !u.sets() {
			continue
		}
		g := w.index.group(u.Group)
		if u.Hard != nil {
			g.hard = *u.Hard
			at += hardStateSize
		}
		if u.ConfState != nil {
			g.conf = u.ConfState
			at += recordHeaderSize + int64(len(u.ConfState))
		}
		if u.Checkpoint != nil {
			w.index.unpin(g.advance(*u.Checkpoint))
			w.notices.add(notice{frame: w.writer.frame, group: u.Group, machine: g.checkpoint.Machine})
			at += checkpointSize(u.Checkpoint)
		}
		at = w.indexEntries(g, u.Entries, at)
	}
}

func (w *WAL) indexEntries(g *group, entries []Entry, at int64) int64 {
	if len(entries) == 0 {
		return at
	}
	w.index.unpin(g.dropFrom(entries[0].Index))
	for i := range entries {
		e := &entries[i]
		size := len(e.Data)
		w.current.offer(w.options.Keeper, at, g.id, e.Data)
		if k := w.options.Keeper; k != nil && e.Pins > 0 {
			k.Offer(uint32(w.current.sequence), at+recordHeaderSize, g.id, e)
		}
		g.add(e.Term, ref{uint32(w.current.sequence), uint32(at), uint32(size)})
		at += recordHeaderSize + int64(size)
	}
	w.current.live += len(entries)
	return at
}

// sets reports whether u stores anything, and so creates its group if necessary.
func (u *Update) sets() bool {
	return u.Hard != nil || u.ConfState != nil || u.Checkpoint != nil || len(u.Entries) > 0
}
