package datadir

import (
	"fmt"
	"sync/atomic"
)

// Mark is the durable position of a data directory, in the form that other nodes record. An older copy of a
// directory looks complete to its own node, so only the peers can detect it. The zero value means unknown.
type Mark struct {
	Starts uint64 // how often a node was started on the directory
	ID     uint64 // of the last of these starts
	Frame  uint64 // of the log that was durable
}

// Follow sets the counter in which the WAL publishes its last durable frame, for the position that is
// reported to peers.
func (d *Dir) Follow(durable *atomic.Uint64) { d.durable.Store(durable) }

// Mark returns the current durable position of this directory. It returns the zero value while a full disk
// keeps this start from being recorded, since the start would look like the previous one.
//
// It takes no lock, so it answers while the disk hangs.
func (d *Dir) Mark() Mark {
	recorded := d.history.mark.Load()
	if recorded == nil {
		return Mark{}
	}
	m := *recorded
	if durable := d.durable.Load(); durable != nil {
		m.Frame = max(m.Frame, durable.Load())
	}
	return m
}

// Verify compares the directory with the position seen, which the node by has recorded for it. A directory
// that has not reached that position is an older copy, which has forgotten its later votes and
// acknowledgements. Verify then returns a *[RefusedError].
//
//	the node remembers          here                     it is
//	start 7                     6 starts                 an older copy
//	start 7                     another start 7          an older copy that was used since
//	start 7 up to frame 90      start 8 began at 80      an older copy, made while the node ran
func (d *Dir) Verify(seen Mark, by int32) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.history.content.verify(seen, func(what string) error {
		return d.folder.refuse("is an older copy: node %d remembers %s; restore the newest one, or empty the "+
			"directory: then the node copies everything from the others", by, what)
	})
}

// VerifyShard is like Verify, with the position that the data directory has recorded for this shard.
func (d *Dir) VerifyShard(seen Mark) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.history.content.verify(seen, func(what string) error {
		return d.folder.refuse("is an older copy: data_dir remembers %s; restore all disks from the same moment",
			what)
	})
}

func (h *history) verify(seen Mark, older func(what string) error) error {
	if seen.Starts > h.starts {
		return older(fmt.Sprintf("start %d of it, and it knows of %d", seen.Starts, h.starts))
	}
	back := h.starts - seen.Starts
	if seen.Starts == 0 || back >= uint64(len(h.recent)) {
		return nil // too long ago to tell
	}
	i := len(h.recent) - 1 - int(back)
	switch {
	case h.recent[i].ID != seen.ID:
		return older(fmt.Sprintf("another start %d of it", seen.Starts))
	case back > 0 && seen.Frame >= h.recent[i+1].Frame:
		return older(fmt.Sprintf("that its log had %d frames, and the next start began after %d", seen.Frame,
			h.recent[i+1].Frame-1))
	}
	return nil
}
