package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The reserve rule. Call files without live entries, other than the current one, dead: they become spares as
// soon as the next file is started. Files that the keeper wants do not count. Starting a file takes one
// spare. Two promises:
//
//  1. The log can always be opened and always takes updates without entries (checkpoints above all, which
//     are the way out of a full disk).
//  2. It never finds out in the middle of an Append that there is no space.
//
// For the first it is enough that one spare is there whenever a file must be started, if starting a file,
// when nothing but small updates came since the start before, gives the old one back: then one spare lasts
// for ever. Entries are what makes the current file keep its space. So they are taken only if afterwards
// spares >= 1 and spares + dead >= 2: the next start of a file takes one, gets the dead ones back, and has
// at least one left, even if the current file stays live. After that the new file holds no entries, and
// none are taken until the rule holds again. shrink.go restores it if the keeper has taken the old file.
//
// The second is kept by taking the spare, or allocating a file, before the frame is written.

// reserveSpares is the number of spare and dead files that the reserve rule asks for.
const reserveSpares = 2

// ensureSpace starts a new file if a frame of the given size does not fit into the current one, and enforces
// the reserve rule.
func (w *WAL) ensureSpace(bytes int64, entries bool) error {
	if err := w.maybeExtend(bytes); err != nil {
		return err
	}
	fits := w.fits(bytes)
	if entries {
		if err := w.admit(fits); err != nil {
			return err
		}
	}
	if fits {
		return nil
	}
	return w.roll(bytes)
}

func (w *WAL) fits(bytes int64) bool {
	return alignUp(w.current.end+bytes, pageSize) <= w.current.capacity
}

// unusedShare is the part of a kept file, as a divisor, that may stay unused at its end.
const unusedShare = 32

// maybeExtend enlarges the current file for a last frame that does not fit, if the file would otherwise be
// kept with much unused space. A full disk leaves the file as it is.
func (w *WAL) maybeExtend(bytes int64) (err error) {
	f := w.current
	if w.fits(bytes) || !f.wanted || f.capacity-f.end <= max(f.capacity/unusedShare, pageSize) ||
		f.end+bytes > maxFileBytes {
		return nil
	}
	if f.capacity, err = grow(f.handle, f.capacity, alignUp(f.end+bytes, pageSize)); err != nil {
		return w.dir.fail(fmt.Errorf("enlarge %s: %w", f.path, err))
	}
	return nil
}

// admit checks the rule for entries, and allocates files if necessary.
func (w *WAL) admit(fits bool) error {
	if err := w.checkFreeSpace(); err != nil {
		return err
	}
	for {
		spares, dead := w.ready(), w.dead()
		if !fits && spares > 0 {
			if w.current.live == 0 && !w.current.wanted && w.current.capacity >= w.least {
				dead++
			}
			spares, dead = spares-1+dead, 0
		}
		if spares >= 1 && spares+dead >= reserveSpares {
			return nil
		}
		if err := w.allocate(); err != nil {
			return err
		}
	}
}

// ready counts the spares that are large enough for the next file.
func (w *WAL) ready() int {
	n := 0
	for n < len(w.spares) && w.spares[n].size >= w.least {
		n++
	}
	return n
}

// dead counts the files that become such spares when the next file is started.
func (w *WAL) dead() int {
	n := 0
	for _, f := range w.index.files {
		if f.live == 0 && !f.wanted && f != w.current && f.capacity >= w.least {
			n++
		}
	}
	return n
}

// allocate makes one more spare file. A full disk, or no descriptor for it, is answered with ErrNoSpace and
// changes nothing.
func (w *WAL) allocate() error {
	name := w.sparePath()
	handle, err := w.dir.fsys.Create(name)
	if err == nil {
		if err = handle.Preallocate(w.usual); err == nil {
			err = handle.Sync()
		}
		if err == nil {
			err = w.dir.names.Sync()
		}
		if err == nil {
			w.keep(spare{handle, name, w.usual})
			return nil
		}
		_ = handle.Close()          // the error worth telling is err
		_ = w.dir.fsys.Remove(name) // if it stays it is removed as too small by the next Open
	}
	if vfs.IsNoSpace(err) {
		return fmt.Errorf("%w: allocate %d bytes in %s: %w", ErrNoSpace, w.usual, w.dir.path, err)
	}
	return w.dir.fail(fmt.Errorf("allocate %s: %w", name, err))
}

func (w *WAL) sparePath() string {
	w.nextName++
	return w.dir.sparePath(w.nextName)
}

// Maintain does work for future appends that is not urgent: it lets spare files grow, allocates them up to
// Options.Spares and removes those beyond Options.KeepSpares. Its owner calls it when nobody waits. A full
// disk is no error here: it shows in Stats, and in Append when it matters.
func (w *WAL) Maintain() error {
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if err := w.maybeRegrow(); err != nil {
		return err
	}
	if err := w.maybeGrow(); err != nil {
		return err
	}
	for w.ready()+w.dead() < w.wantedSpares() && w.checkFreeSpace() == nil {
		if err := w.allocate(); err != nil {
			if w.dir.failed != nil {
				return w.dir.failed
			}
			break
		}
	}
	return w.trim(max(w.options.KeepSpares, w.wantedSpares()))
}

// trim removes the smallest spares beyond keep, and those that are too small as soon as enough others are
// there.
func (w *WAL) trim(keep int) error {
	for len(w.spares) > keep || len(w.spares) > w.ready() && w.ready() >= w.options.Spares {
		last := len(w.spares) - 1
		s := w.spares[last]
		w.spares = w.spares[:last]
		if err := w.discard(s); err != nil {
			return err
		}
	}
	return nil
}

func (w *WAL) discard(s spare) error {
	_ = s.handle.Close() // nothing in it matters
	if err := w.dir.fsys.Remove(s.path); err != nil && !vfs.IsNotExist(err) {
		return w.dir.fail(fmt.Errorf("remove %s: %w", s.path, err))
	}
	return nil
}

// recycle turns the dead files into spares. The file that does not name them any more must be durable, and
// named so. A file that the log has outgrown is removed instead if there are enough spares.
func (w *WAL) recycle() error {
	for _, key := range sortedKeys(w.index.files) {
		f := w.index.files[key]
		if f.live > 0 || f == w.current {
			continue
		}
		delete(w.index.files, key)
		var err error
		if f.wanted {
			w.handOver(f)
		} else if f.abandoned {
			err = w.dir.removeAbandoned(f)
		} else if f.capacity < w.fileBytes && w.ready() >= w.wantedSpares() {
			err = w.discard(spare{f.handle, f.path, f.capacity})
		} else {
			err = w.toSpare(f.handle, f.path, f.capacity)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// toSpare renames a file that is not needed, and gives it the usual size if it has another one. Its known
// allocated size may be 0.
func (w *WAL) toSpare(handle vfs.File, name string, allocated int64) error {
	to := w.sparePath()
	err := w.dir.fsys.Rename(name, to)
	if vfs.IsNotExist(err) {
		return w.replaceRemoved(handle)
	}
	if err == nil && allocated != w.usual {
		allocated, err = w.secure(handle, to)
	}
	if err != nil {
		return w.dir.fail(fmt.Errorf("recycle %s: %w", name, err))
	}
	w.keep(spare{handle, to, allocated})
	return nil
}

// replaceRemoved allocates a spare in place of an unneeded file that somebody has removed, if there is space.
func (w *WAL) replaceRemoved(handle vfs.File) error {
	_ = handle.Close() // Nothing in it matters.
	_ = w.allocate()   // All errors but a full disk fail the log.
	return w.dir.failed
}

// adopt takes over the spares that earlier processes left. How much of them can be used shows later, in
// secureAll: that depends on the groups, which are not known yet.
func (w *WAL) adopt(sequences []uint64) error {
	for _, sequence := range sequences {
		name := w.dir.sparePath(sequence)
		w.nextName = max(w.nextName, sequence)
		handle, err := w.dir.fsys.OpenReadWrite(name)
		if isUnreadable(err) && w.dir.fsys.Remove(name) == nil {
			continue
		}
		if err != nil {
			return fmt.Errorf("open spare file: %w", err)
		}
		w.keep(spare{handle, name, 0})
	}
	return nil
}
