package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// DurablePosition is a position up to which the WAL is known to be durable. The owner stores the newest one
// outside the WAL directory (Options.RecordPosition) and passes it to the next Open (Options.MinPosition).
// The WAL cannot detect by itself that its newest files are missing, because the rest looks like a shorter
// log.
type DurablePosition struct {
	File        uint64 // sequence of the newest file; 0: there need not be any
	Incarnation uint64 // its incarnation; 0: not known
	Frame       uint64 // a frame that is durable, and all before it
}

// MissingError reports that the WAL is missing, or ends before its recorded durable position.
type MissingError struct {
	Dir, Reason string
	Foreign     bool // there is the log of another data directory
	Absent      bool // no file of a log is there, as when a volume is not mounted
}

// Error implements error.
func (e *MissingError) Error() string { return fmt.Sprintf("%s %s", e.Dir, e.Reason) }

// checkNames refuses a log whose newest file is missing. It only reads: if a volume is not mounted, nothing
// is changed.
func (d *directory) checkNames(least DurablePosition) error {
	if least.File == 0 {
		return nil
	}
	logs, spares, err := d.list()
	switch {
	case vfs.IsNotExist(err):
		return &MissingError{Dir: d.path, Reason: "is missing, though it was there before", Absent: true}
	case err != nil:
		return err
	case len(logs) == 0:
		return &MissingError{Dir: d.path, Reason: "contains no log, though it did before", Absent: len(spares) == 0}
	case logs[len(logs)-1] < least.File:
		return d.missing("ends with file %d, though there was a file %d", logs[len(logs)-1], least.File)
	}
	return nil
}

// checkIdentity rejects the WAL of another data directory, and a newest file that has been replaced by
// another file of the same name. It runs before the file is replayed. A file without an owner was written by
// an older version, so it cannot belong to a new directory.
func (r *recovery) checkIdentity(newest *file) error {
	least, none := r.options.MinPosition, [ownerSize]byte{}
	if owner := r.options.Owner; owner != none && newest.owner != owner &&
		(newest.owner != none || least.File == 0) {
		return &MissingError{Dir: r.dir.path, Reason: "holds the log of another data directory", Foreign: true}
	}
	if newest.sequence == least.File && least.Incarnation != 0 && newest.incarnation != least.Incarnation {
		return r.dir.missing("holds another file %d than it did before", least.File)
	}
	return nil
}

// checkFrames refuses an earlier copy of the newest file.
func (r *recovery) checkFrames() error {
	if least := r.options.MinPosition; r.frame < least.Frame {
		return r.dir.missing("ends at frame %d, though frame %d was durable", r.frame, least.Frame)
	}
	return nil
}

func (d *directory) missing(format string, values ...any) error {
	return &MissingError{Dir: d.path, Reason: fmt.Sprintf(format, values...)}
}

// recordPosition passes the durable position to the owner, before anything relies on it. All frames must
// be synced.
func (w *WAL) recordPosition() error {
	w.markDurable(w.writer.frame)
	if w.options.RecordPosition == nil {
		return nil
	}
	position := DurablePosition{w.current.sequence, w.current.incarnation, w.writer.durable}
	if err := w.options.RecordPosition(position); err != nil {
		return w.dir.fail(fmt.Errorf("record how far the log is durable: %w", err))
	}
	return nil
}

// markDurable notes that a frame is durable, notifies the keeper, and stores the number in Options.Durable.
func (w *WAL) markDurable(frame uint64) {
	w.writer.durable = frame
	w.notices.deliver(frame)
	if w.options.Durable != nil {
		w.options.Durable.Store(frame)
	}
}
