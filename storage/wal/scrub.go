package wal

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// ReplayFile is a file that the next Open would replay.
type ReplayFile struct {
	Sequence uint32
	End      int64 // of its frames
	Current  bool  // It takes new frames.

	incarnation uint64
}

// ReplayFiles tells other goroutines which files the next Open would replay. A file leaves the list before
// it is reused or handed to the keeper.
type ReplayFiles struct{ list atomic.Pointer[replayList] }

type replayList struct {
	files []ReplayFile
	end   atomic.Int64 // of the last file
}

// ReplayFiles returns the list, which stays up to date.
func (w *WAL) ReplayFiles() *ReplayFiles { return &w.replayFiles }

// All returns the files, oldest first. The last one is the current file.
func (r *ReplayFiles) All() []ReplayFile {
	list := r.list.Load()
	files := slices.Clone(list.files)
	files[len(files)-1].End = list.end.Load()
	return files
}

// Find returns a file, or false if no replay needs it.
func (r *ReplayFiles) Find(sequence uint32) (ReplayFile, bool) {
	for _, f := range r.All() {
		if f.Sequence == sequence {
			return f, true
		}
	}
	return ReplayFile{}, false
}

// publish lists a new file and the older ones that its head names.
func (r *ReplayFiles) publish(older []*file, current *file) {
	list := new(replayList)
	for _, f := range append(slices.Clip(older), current) {
		list.files = append(list.files, ReplayFile{uint32(f.sequence), f.end, f == current, f.incarnation})
	}
	list.end.Store(current.end)
	r.list.Store(list)
}

// extend publishes the end of the current file.
func (r *ReplayFiles) extend(end int64) { r.list.Load().end.Store(end) }

// Verify checks about limit bytes of frames, at least one frame, and returns the position of the next one.
// Position 0 begins with the file header, which is all that is checked if End is 0.
func (r ReplayFile) Verify(fsys vfs.FS, dir string, position, limit int64) (next int64, err error) {
	f := &file{
		path: FilePath(dir, r.Sequence), sequence: uint64(r.Sequence),
		incarnation: r.incarnation, seed: seedOf(r.incarnation),
	}
	if f.handle, err = fsys.Open(f.path); err != nil {
		return position, err
	}
	defer f.handle.Close()
	if position == 0 {
		if ok, err := f.readHeader(r.incarnation); !ok {
			return position, cmp.Or[error](err, f.corrupt(0, "bad file header"))
		}
		position = headPosition
	}
	walk, err := newWalker(f)
	if err != nil {
		return position, err
	}
	if r.Current && walk.size < f.startSize {
		return position, f.corrupt(walk.size, "file is cut off")
	}
	size, stop := min(walk.size, r.End), min(alignUp(position+limit, alignment), r.End)
	for next = position; next < stop; {
		walk.size = min(size, stop) // This bounds the read-ahead.
		h, ok, err := walk.header(next)
		if ok && h.end(next) > stop && next > position {
			break
		}
		if ok {
			walk.size = min(size, max(stop, h.end(next)))
			_, ok, err = walk.frame(next, h.sequence, func(record) {})
		}
		if !ok || len(walk.unreadable) > 0 {
			return next, cmp.Or[error](err, f.corrupt(next, "bad or unreadable frame"))
		}
		next = alignUp(h.end(next), alignment)
	}
	return next, nil
}

// Abandon moves the log away from a damaged or removed file, which is not written or reused any more. A
// replay needs the file until checkpoints cover its entries, so the caller repeats the call after them.
// That call moves the intact entries which are left, such as those of an offline replica.
func (w *WAL) Abandon(sequence uint32) error {
	f := w.index.files[sequence]
	if err := w.Sync(); err != nil || f == nil {
		return err
	}
	if w.spares.ready() <= reserveSpares { // The file does not return as a spare.
		if err := w.spares.allocate(); err != nil {
			return err
		}
	}
	var err error
	for pinned := f.abandoned && f != w.current; pinned && f.live > 0; {
		pinned = w.moveEntries(f.sequence) == nil // A damaged entry has to wait for its checkpoint.
	}
	if w.index.files[sequence] == nil || w.dir.failed != nil {
		return w.dir.failed
	}
	f.abandoned, f.capacity = true, 0
	if _, missing := w.dir.fsys.Stat(f.path); vfs.IsNotExist(missing) && (f.live > 0 || f.wanted) {
		err = w.recreate(f)
	}
	if f == w.current || f.live == 0 {
		err = errors.Join(err, w.roll(0))
	}
	return err
}

// recreate copies a removed file from its open descriptor. A power failure leaves the whole copy, or a spare.
func (w *WAL) recreate(f *file) error {
	size, err := f.handle.Size()
	if err != nil {
		return err
	}
	name := w.spares.nextPath()
	handle, err := w.dir.fsys.Create(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.NewOffsetWriter(handle, 0), io.NewSectionReader(f.handle, 0, f.end))
	if err == nil {
		err = errors.Join(handle.Truncate(size), handle.Sync()) // A replay takes a shorter file for a cut one.
	}
	if err != nil {
		return errors.Join(err, w.spares.discard(spare{handle: handle, path: name}))
	}
	_ = f.handle.Close() // Its frames are in the copy.
	if w.stale[f.handle] {
		w.stale[handle] = true
	}
	f.handle = handle
	if err := w.dir.publish(name, f.path); err != nil {
		return w.dir.fail(err)
	}
	return nil
}

// removeAbandoned durably removes a file that nothing needs, so that no start has to read it.
func (d *directory) removeAbandoned(f *file) error {
	_ = f.handle.Close()      // Nothing in it matters.
	_ = d.fsys.Remove(f.path) // It may be gone already. Otherwise the next Open retires it.
	return d.syncNames()
}
