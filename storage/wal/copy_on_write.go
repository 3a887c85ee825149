package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A file system that copies on write needs new space when allocated blocks are overwritten, so a write may
// find the disk full in spite of the reserve. On btrfs that can be switched off for each file
// (vfs.RewritingOf). With zfs, and after a snapshot with all of them, the spares are a weaker reserve: one is
// removed to make space for an urgent write. Others may use that space first, so this often helps but
// promises nothing.

// writeInPlace runs a write into preallocated space. If the disk is full nevertheless, an urgent write is
// retried after deleting a spare file, as long as there are two. Otherwise it returns ErrNoSpace.
func (p *sparePool) writeInPlace(write func() error, urgent bool) error {
	for {
		err := write()
		if err == nil {
			return nil
		}
		if !vfs.IsNoSpace(err) || p.dir.failed != nil {
			return p.dir.fail(err)
		}
		if !urgent || len(p.files) < 2 {
			return fmt.Errorf("%w: %w", ErrNoSpace, err)
		}
		if err := p.trim(len(p.files) - 1); err != nil {
			return err
		}
		if err := p.dir.syncNames(); err != nil { // the space is free when the removal is on disk
			return err
		}
	}
}

// checkFreeSpace rejects writes that can wait (entries and new files) while little space is left for urgent
// writes. It checks only on copy-on-write file systems.
func (p *sparePool) checkFreeSpace() error {
	if !p.copyOnWrite {
		return nil
	}
	space, err := p.dir.fsys.Free(p.dir.path)
	if err != nil || space.Free >= 2*max(p.usual, p.fullBytes) {
		return nil // a disk that cannot say is found out when it is written to
	}
	return fmt.Errorf("%w: each write takes new space, and %s has only %d bytes",
		ErrNoSpace, p.dir.path, space.Free)
}

// Rewriting tells how the file system overwrites the files of the log: whether the reserve for a full disk
// holds.
func (w *WAL) Rewriting() vfs.Rewriting { return vfs.RewritingOf(w.current.handle) }

// dropCopyOnWrite removes spares that are not overwritten in place if new ones would be, and if there
// is space for those.
func (p *sparePool) dropCopyOnWrite() error {
	for len(p.files) > 0 && vfs.RewritingOf(p.files[0].handle) == vfs.Copied {
		if !p.dir.hasFree(2 * int64(p.minSpares) * p.usual) {
			return nil // they are better than none
		}
		if err := p.discardAt(0); err != nil {
			return err
		}
	}
	return nil
}
