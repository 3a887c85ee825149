package wal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/storage/vfs"
)

// An erasure rids the log of all bytes that it held when the erasure began. Its files and spares of that
// moment are stale, and stay so while they are reused. Stale spares are wiped, and stale files become spares
// or go to the keeper, which answers for them from then on. Nothing of this is stored: after a restart the
// owner begins again.

// Mover is a Keeper whose readers must not notice that entries are written a second time. The calls of Add
// between BeginMove and EndMove repeat the last entries of one group.
type Mover interface {
	BeginMove()
	EndMove()
}

// ErrPinned says that an erasure waits for checkpoints, because stale files have live entries.
var ErrPinned = errors.New("files of the write-ahead log wait for a checkpoint")

// maxMoveBytes bounds the entries of a group that are moved, since they have to form one frame.
const maxMoveBytes = 512 << 20

// BeginErasure makes all present files and spares stale.
func (w *WAL) BeginErasure() {
	w.stale = map[vfs.File]bool{}
	for _, f := range w.index.files {
		w.stale[f.handle] = true
	}
	for _, s := range w.spares.files {
		w.stale[s.handle] = true
	}
}

// Erase does the next step of the erasure, and reports whether nothing is stale any more. With move, it
// copies the live entries of stale files to the current file. Only [ErrFailed] forbids another attempt.
func (w *WAL) Erase(move bool) (done bool, err error) {
	if w.dir.failed != nil {
		return false, w.dir.failed
	}
	i := slices.IndexFunc(w.spares.files, func(s spare) bool { return w.stale[s.handle] })
	if i >= 0 && !planted.ReuseUnwipedSpares {
		return false, w.wipe(i)
	}
	var pinned uint64
	leave := false
	for _, f := range w.index.files {
		switch {
		case !w.stale[f.handle]:
		case f.live == 0 || f == w.current:
			leave = true
		default:
			pinned = max(pinned, f.sequence)
		}
	}
	switch {
	case leave:
		return false, w.leaveStaleFiles()
	case pinned == 0:
		w.stale = nil
		return true, w.repeatHead()
	case !move:
		return false, ErrPinned
	}
	return false, w.moveEntries(pinned)
}

// repeatHead starts one more file on an idle log. A damaged head is rebuilt from the file before it, which
// the erasure has just taken away. A full disk does without.
func (w *WAL) repeatHead() error {
	if w.current.live > 0 || w.current.wanted {
		return nil
	}
	if err := w.release(false, true); !errors.Is(err, ErrNoSpace) {
		return err
	}
	return nil
}

// wipe replaces a spare with a new one. If space is short, others might take it meanwhile, so the spare is
// overwritten instead.
func (w *WAL) wipe(i int) error {
	if w.dir.hasFree(regrowFiles*w.spares.usual) && w.spares.ready() > 1 {
		if err := w.spares.discardAt(i); err != nil {
			return err
		}
		return w.Maintain()
	}
	s := w.spares.files[i]
	size, err := s.handle.Size()
	if err == nil {
		err = zero(s.handle, Span{0, size})
	}
	if err != nil {
		return fmt.Errorf("overwrite %s: %w", s.path, err)
	}
	if err := w.dir.checkSync(s.path, s.handle.Sync()); err != nil {
		return err
	}
	delete(w.stale, s.handle)
	return nil
}

func (w *WAL) leaveStaleFiles() error {
	before := w.current
	if err := w.release(true, true); err != nil || w.current != before {
		if planted.ReuseUnwipedSpares {
			delete(w.stale, w.current.handle)
		}
		return err
	}
	return fmt.Errorf("%w: start another file in %s", ErrNoSpace, w.dir.path)
}

// moveEntries moves the entries of one group that has any in the files up to a sequence. A power failure
// leaves them in the old place or in both, as in gather.
func (w *WAL) moveEntries(through uint64) error {
	err := ErrPinned // A Loader may pin a file too.
	for _, id := range w.index.pinsUpTo(through) {
		if err = w.moveGroup(w.index.groups[id]); err == nil || w.dir.failed != nil {
			break
		}
	}
	return err
}

func (w *WAL) moveGroup(g *group) error {
	var bytes int64
	for _, r := range g.live() {
		bytes += int64(r.length)
	}
	if bytes > maxMoveBytes {
		return fmt.Errorf("raft group %d has %d bytes without a checkpoint", g.id, bytes)
	}
	state, err := w.Read(g.id).all()
	if err != nil {
		return err
	}
	if mover, is := w.options.Keeper.(Mover); is {
		mover.BeginMove()
		defer mover.EndMove()
	}
	if err := w.Append([]Update{{Group: g.id, Entries: state.Entries}}); err != nil {
		return err
	}
	return w.Sync()
}
