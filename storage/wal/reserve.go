package wal

import "fmt"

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
	if err := w.spares.checkFreeSpace(); err != nil {
		return err
	}
	for {
		spares, dead := w.spares.ready(), w.dead()
		if !fits && spares > 0 {
			if w.current.live == 0 && !w.current.wanted && w.current.capacity >= w.spares.least {
				dead++
			}
			spares, dead = spares-1+dead, 0
		}
		if spares >= 1 && spares+dead >= reserveSpares {
			return nil
		}
		if err := w.spares.allocate(); err != nil {
			return err
		}
	}
}

// dead counts the files that become such spares when the next file is started.
func (w *WAL) dead() int {
	n := 0
	for _, f := range w.index.files {
		if f.live == 0 && !f.wanted && f != w.current && f.capacity >= w.spares.least {
			n++
		}
	}
	return n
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
	for w.spares.ready()+w.dead() < w.spares.wanted() && w.spares.checkFreeSpace() == nil {
		if err := w.spares.allocate(); err != nil {
			if w.dir.failed != nil {
				return w.dir.failed
			}
			break
		}
	}
	err := w.spares.trim(max(w.options.KeepSpares, w.spares.wanted()))
	w.spares.inodes.refill(&w.dir)
	return err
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
		} else if f.capacity < w.spares.fileBytes && w.spares.ready() >= w.spares.wanted() {
			err = w.spares.discard(spare{f.handle, f.path, f.capacity})
		} else {
			err = w.spares.add(f.handle, f.path, f.capacity)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
