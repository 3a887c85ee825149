package wal

import (
	"errors"
	"fmt"
)

// A file that the keeper wants does not return as a spare, and the keeper needs free space to copy the live
// data out of such a file. On a full disk the log gets both from its spares: it shrinks them, and works with
// small files until the disk has space again.

const (
	// shrunkShare is the size of the small files, as a divisor of the full size.
	shrunkShare = 8
	// shrunkSpares is the number of small spares. It lasts through any number of starts without a checkpoint,
	// since each second start gathers the entries of the files before.
	shrunkSpares = 6
	// regrowFiles is the free space, in files of the full size, at which the log returns to that size. It is
	// more than shrinking has freed.
	regrowFiles = 4
)

// MakeRoom shrinks the spare files. With all of them present, that frees the space of two files.
func (w *WAL) MakeRoom() error {
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if err := w.trim(w.wantedSpares()); err != nil {
		return err
	}
	w.shrunk = true
	if err := w.resizeSpares(); err != nil {
		return err
	}
	return w.Maintain()
}

// wantedSpares returns how many spares the log allocates ahead.
func (w *WAL) wantedSpares() int {
	if w.shrunk {
		return max(shrunkSpares, w.options.Spares)
	}
	return w.options.Spares
}

// resumeShrunk keeps the small spares of an earlier process small.
func (w *WAL) resumeShrunk() {
	w.shrunk = w.options.Keeper != nil && len(w.spares) > 0
	for _, s := range w.spares {
		info, err := w.dir.fsys.Stat(s.path)
		w.shrunk = w.shrunk && err == nil && info.Size <= w.fileBytes/2 // secureAll reports the error
	}
}

// maybeRegrow undoes MakeRoom if the disk has space.
func (w *WAL) maybeRegrow() error {
	if !w.shrunk {
		return nil
	}
	if space, err := w.dir.fsys.Free(w.dir.path); err != nil || space.Free < w.Lacks() {
		return nil // the janitor reports the error
	}
	w.shrunk = false
	if err := w.trim(w.options.Spares); err != nil {
		return err
	}
	return w.resizeSpares()
}

// resizeSpares gives the spares the usual size, as far as there is space.
func (w *WAL) resizeSpares() (err error) {
	w.measure()
	spares := w.spares
	w.spares = nil
	for _, s := range spares {
		if err == nil && s.size != w.usual {
			if s.size, err = w.secure(s.handle, s.path); err != nil {
				err = w.dir.fail(fmt.Errorf("resize %s: %w", s.path, err))
			}
		}
		w.keep(s)
	}
	return err
}

// restoreReserve makes up for the files that the keeper wants, so that the log takes entries, also in its
// next file. Without entries no topic could be deleted.
func (w *WAL) restoreReserve() error {
	own := w.ready()
	for _, f := range w.index.files {
		if !f.wanted && f.capacity >= w.least {
			own++
		}
	}
	holds := own > reserveSpares && w.ready()+w.dead() >= reserveSpares
	if holds || w.options.Keeper == nil || w.checkFreeSpace() != nil {
		return nil
	}
	if err := w.allocate(); !errors.Is(err, ErrNoSpace) {
		return err
	}
	return w.MakeRoom()
}

// Lacks returns the free space that the log needs to complete its spares, or 0 if they are complete.
func (w *WAL) Lacks() int64 {
	switch {
	case w.shrunk:
		return regrowFiles * w.fileBytes
	case w.ready()+w.dead() < w.options.Spares:
		return w.usual
	}
	return 0
}
