package wal

import (
	"errors"
	"fmt"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Keeper serves the data of entries from the files of the log, also after a checkpoint has dropped the
// entries. The log calls it on the goroutine of its owner.
type Keeper interface {
	// Add receives each entry that is written or replayed, in log order, with the position of its data in a
	// file. It reports whether the keeper wants that file. data is valid only during the call.
	Add(file uint32, position int64, group GroupID, data []byte) bool
	// Offer follows Add for a written entry with Entry.Pins. The keeper may keep its data, with a reference
	// of its own to Entry.Buffer.
	Offer(file uint32, position int64, group GroupID, e *Entry)
	// Checkpointed receives Checkpoint.Machine of a group's current checkpoint, once that is durable.
	Checkpointed(group GroupID, machine []byte)
	// Removed is called once the removal of a group is durable.
	Removed(group GroupID)
	// Replayed is called once, after the calls for everything that Open has replayed. It hands over the
	// files that the replay did not need, in ascending order.
	Replayed(kept []uint32) error
	// Keep hands over a file that no replay needs any more. The keeper deletes it or passes it to Reuse.
	Keep(file uint32)
	// Needs reports whether a checkpoint refers to data in a file that is not handed over yet.
	Needs(file uint32) bool
}

// FilePath returns the name of a file of the log in dir.
func FilePath(dir string, file uint32) string {
	return path.Join(dir, fileName(uint64(file), logSuffix))
}

// notice is a checkpoint or a removal that the keeper learns of when its frame is durable.
type notice struct {
	frame   uint64
	group   GroupID
	machine []byte
	removed bool
}

// offer shows the keeper, if there is one, an entry whose record begins at a position.
func (f *file) offer(k Keeper, position int64, group GroupID, data []byte) {
	if k != nil && k.Add(uint32(f.sequence), position+recordHeaderSize, group, data) {
		f.wanted = true
	}
}

// noticeQueue holds notices back until their frames are durable. Without a keeper it stays empty.
type noticeQueue struct {
	keeper  Keeper
	waiting []notice // by ascending frame
}

func (q *noticeQueue) add(n notice) {
	if q.keeper != nil {
		q.waiting = append(q.waiting, n)
	}
}

// deliver gives the keeper the notices of the frames up to durable.
func (q *noticeQueue) deliver(durable uint64) {
	for len(q.waiting) > 0 && q.waiting[0].frame <= durable {
		if n := q.waiting[0]; n.removed {
			q.keeper.Removed(n.group)
		} else {
			q.keeper.Checkpointed(n.group, n.machine)
		}
		q.waiting[0] = notice{}
		q.waiting = q.waiting[1:]
	}
}

// unneeded returns those of the log files that the replay did not need.
func (x *entryIndex) unneeded(logs []uint64) (files []uint32) {
	for _, sequence := range logs {
		if x.files[uint32(sequence)] == nil {
			files = append(files, uint32(sequence))
		}
	}
	return files
}

// finishReplay gives the keeper all checkpoints, and the log files that the replay did not need.
func (x *entryIndex) finishReplay(k Keeper, logs []uint64) error {
	for _, id := range x.ids() {
		k.Checkpointed(id, x.groups[id].checkpoint.Machine)
	}
	return k.Replayed(x.unneeded(logs))
}

// retire gives the log files that the replay did not need to the keeper, or makes spares of them if there is
// no keeper.
func (w *WAL) retire(logs []uint64) error {
	if w.options.Keeper != nil {
		return w.index.finishReplay(w.options.Keeper, logs)
	}
	return w.Reuse(w.index.unneeded(logs))
}

// handOver gives a file to the keeper, without its unused end if that is large.
func (w *WAL) handOver(f *file) {
	if end := alignUp(f.end, pageSize); f.capacity-end > f.capacity/unusedShare {
		_ = f.handle.Truncate(end) // after a failure the keeper counts the end as dead space
	}
	_ = f.handle.Close() // its frames are synced
	w.options.Keeper.Keep(uint32(f.sequence))
}

// Reuse makes spares of files that the keeper no longer needs. They will be overwritten.
func (w *WAL) Reuse(files []uint32) error {
	if w.dir.failed != nil || len(files) == 0 {
		return w.dir.failed
	}
	for _, sequence := range files {
		name := FilePath(w.dir.path, sequence)
		handle, err := w.dir.fsys.OpenReadWrite(name)
		if err != nil { // as when descriptors have run out
			if err := w.dir.fsys.Remove(name); err != nil && !vfs.IsNotExist(err) {
				return fmt.Errorf("remove unneeded file: %w", err)
			}
			continue
		}
		if err := w.spares.add(handle, name, 0); err != nil {
			return err
		}
	}
	return w.dir.syncNames()
}

// Release starts a new file if older ones have no live entries, so that these are reused or handed to the
// keeper. With seal it also does so to hand over the current file. It then gives spare files beyond
// Options.Spares back to the file system. It starts no file if the log could not take entries afterwards.
func (w *WAL) Release(seal bool) error { return w.release(seal, false) }

// release is Release. worth says that a new file is wanted in any case.
func (w *WAL) release(seal, worth bool) error {
	if err := w.Sync(); err != nil {
		return err
	}
	if err := w.restoreReserve(); err != nil {
		return err
	}
	returning := 0
	for _, f := range w.index.files {
		if f.live > 0 {
			continue
		}
		worth = worth || f != w.current || seal && f.wanted
		if f.capacity >= w.spares.least && !(f.wanted && w.options.Keeper.Needs(uint32(f.sequence))) {
			returning++
		}
	}
	if worth && returning == 0 && w.spares.ready() <= reserveSpares {
		if err := w.spares.allocate(); errors.Is(err, ErrNoSpace) {
			worth = false
		} else if err != nil {
			return err
		}
	}
	if worth {
		if err := w.roll(0); err != nil {
			return err
		}
	}
	return w.spares.trim(w.spares.wanted())
}
