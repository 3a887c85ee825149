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

// MakeRoom shrinks the spare files. With all of them present, that frees the space of two files. It leaves
// them alone on a disk that has bytes and lacks inodes, since small files would take more of those.
func (w *WAL) MakeRoom() error {
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if err := w.spares.trim(w.spares.wanted()); err != nil {
		return err
	}
	if w.dir.hasFree(regrowFiles * w.spares.fileBytes) {
		return w.Maintain()
	}
	w.spares.shrunk = true
	if err := w.spares.resize(w.index.headBytes()); err != nil {
		return err
	}
	return w.Maintain()
}

// wanted returns how many spares the log allocates ahead.
func (p *sparePool) wanted() int {
	if p.shrunk {
		return max(shrunkSpares, p.minSpares)
	}
	return p.minSpares
}

// resumeShrunk keeps the small spares of an earlier process small.
func (p *sparePool) resumeShrunk(hasKeeper bool) {
	p.shrunk = hasKeeper && len(p.files) > 0
	for _, s := range p.files {
		info, err := p.dir.fsys.Stat(s.path)
		p.shrunk = p.shrunk && err == nil && info.Size <= p.fileBytes/2 // secureAll reports the error
	}
}

// maybeRegrow undoes MakeRoom if the disk has space.
func (w *WAL) maybeRegrow() error {
	if !w.spares.shrunk || !w.dir.hasFree(w.Lacks()) {
		return nil
	}
	w.spares.shrunk = false
	if err := w.spares.trim(w.options.Spares); err != nil {
		return err
	}
	return w.spares.resize(w.index.headBytes())
}

// resize gives the spares the usual size, as far as there is space.
func (p *sparePool) resize(head int64) (err error) {
	p.measure(head)
	spares := p.files
	p.files = nil
	for _, s := range spares {
		if err == nil && s.size != p.usual {
			if s.size, err = p.secure(s.handle, s.path); err != nil {
				err = p.dir.fail(fmt.Errorf("resize %s: %w", s.path, err))
			}
		}
		p.insert(s)
	}
	return err
}

// restoreReserve makes up for the files that the keeper wants, so that the log takes entries, also in its
// next file. Without entries no topic could be deleted.
func (w *WAL) restoreReserve() error {
	own := w.spares.ready()
	for _, f := range w.index.files {
		if !f.wanted && f.capacity >= w.spares.least {
			own++
		}
	}
	holds := own > reserveSpares && w.spares.ready()+w.dead() >= reserveSpares
	if holds || w.options.Keeper == nil || w.spares.checkFreeSpace() != nil {
		return nil
	}
	if err := w.spares.allocate(); !errors.Is(err, ErrNoSpace) {
		return err
	}
	return w.MakeRoom()
}

// Lacks returns the free space that the log needs to complete its spares, or 0 if they are complete.
func (w *WAL) Lacks() int64 {
	switch {
	case w.spares.shrunk:
		return regrowFiles * w.spares.fileBytes
	case w.spares.ready()+w.dead() < w.options.Spares:
		return w.spares.usual
	}
	return 0
}
