package partitionlog

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// futureLog is the state of a full re-replication.
//
// A replica whose log ends below the sender's purged offset (compaction_purge.go) cannot continue from its
// end: some of its records may have been deleted or aborted, and the tombstones and markers that say so are
// gone. So it receives the whole log again, in a second directory:
//
//	orders-3             the current log: it still serves reads and takes the entries that are applied
//	orders-3.1-future    the future log; or .2-future
//
// The future log is restored like the log of a new replica. Then its State, which names the directory, is
// written to the WAL. After that PromoteFuture deletes the old directory and renames the future one. If a
// crash comes between these two steps, Open does so.
//
// After an earlier crash the State does not name the directory, and Open deletes it. There are two names
// because the State of one future log may still be the last in the WAL when the next re-replication begins.
// Kafka uses the suffix -future for the same purpose.
//
// Invariant: a new future log never gets the directory that the last State may name.
type futureLog struct {
	before *View // of the current log when the future log began

	log    *Log            // nil if there is none
	end    protocol.Offset // end of the sender's log
	number format.FutureID
	last   format.FutureID // the last id for which a State may exist
	opened format.FutureID // the id in the State at which the log was opened
	whole  uint8           // a bit for each id that may be complete but is not promoted yet
}

// maybeStartFuture opens a future log if the first chunk of a transfer announces a full re-replication.
func (l *Log) maybeStartFuture(chunk []byte) error {
	kind, body, err := openChunk(chunk)
	if err != nil || !isHeader(kind) {
		return err // what else may come first is refused later
	}
	h, err := decodeHeader(kind, body)
	if err != nil || !h.full || l.end == 0 || h.topicID != l.config.TopicID {
		return err
	}
	if err := l.checkReplaceable(&h); err != nil {
		return err
	}
	if err := l.futureLog.start(l.files, l.config, l.View(), h.end); err != nil {
		return l.files.fail(err)
	}
	return nil
}

// start opens an empty future log beside the current one, which v shows. end is that of the sender's log.
func (r *futureLog) start(f *files, c Config, v *View, end protocol.Offset) (err error) {
	r.abort()
	r.number, r.end, r.before = r.last.Other(), end, v
	r.log, err = openFuture(f.fs, r.number.Dir(f.dir), c)
	return err
}

// openFuture returns an empty log in the directory of a future log, whose content it deletes.
func openFuture(fs vfs.FS, dir string, c Config) (*Log, error) {
	if err := removeIfPresent(fs, dir); err != nil {
		return nil, err
	}
	c.shared = nil // all its batches come from the transfer
	return Open(fs, dir, c, nil, Boot)
}

// abort closes the future log, if there is one. The next re-replication, or Open, deletes its directory.
func (r *futureLog) abort() {
	if r.log != nil {
		r.log.abandon()
		r.log, r.before = nil, nil
	}
}

// dropStale deletes the future log if the checkpoint s shows that the current log has overtaken it. No
// State of the future log can follow such a checkpoint. An incomplete one also goes once the current log has
// caught up by itself or is trimmed, so that it does not keep deleted records of an idle partition.
func (r *futureLog) dropStale(s *format.State, f *files) error {
	if r.log == nil || s.End < r.end {
		return nil
	}
	changed := s.End > r.before.end || s.Start > r.before.start
	if s.End == r.end && (r.whole != 0 || !changed) {
		return nil
	}
	r.abort()
	r.whole = 0
	return removeFutures(f.fs, f.dir)
}

// abandon closes a log whose directory is about to get another name, or to go.
func (l *Log) abandon() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files.disown(true)
	l.closed = true
	for _, s := range slices.Concat(l.local.retired, l.local.segments) {
		s.closeFile()
		s.dropIndex()
	}
}

// restored calls Restored on the future log, and returns a State that names its directory.
func (r *futureLog) restored(f *files) (State, error) {
	copied, err := r.log.Restored()
	if err != nil {
		if !errors.Is(err, ErrBadSnapshot) {
			err = f.fail(err)
		}
		return nil, err
	}
	s, err := format.DecodeState(copied)
	if err != nil {
		return nil, err
	}
	s.Future, r.last = r.number, r.number
	r.whole |= r.number.Bit()
	return s.Encode(), nil
}

// PromoteFuture returns the log to use once checkpoint is durable in the WAL. That is l itself, unless
// checkpoint belongs to a future log. In that case the future log replaces l, l is closed, and readers of its
// views are redirected to the new log.
func (l *Log) PromoteFuture(checkpoint State) (*Log, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s, err := format.DecodeState(checkpoint)
	if err != nil || l.futureLog.whole&s.Future.Bit() == 0 {
		return l, err
	}
	if err := l.usable(); err != nil {
		return l, err
	}
	l.futureLog.abort()
	flushing := l.files.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	_ = l.files.fail(ErrClosed) // a flush that was captured before must not write into the other directory
	all := slices.Concat(l.local.retired, l.local.segments)
	for _, s := range all {
		// Readers that open one of them wait until there is a view without them.
		s.opening.Lock()
		defer s.opening.Unlock()
		s.replaced.Store(true)
		s.gone.Store(true)
	}
	fresh, err := Open(l.files.fs, l.files.dir, l.config, checkpoint, Boot)
	if err != nil {
		return l, err
	}
	l.closed = true
	l.unregister()
	l.view.Store(fresh.View())
	for _, s := range all {
		s.dropCached()
	}
	return fresh, nil
}

// recoverFutures promotes the future log that the State names, if its directory still exists, and deletes any
// other.
func (o *opening) recoverFutures() error {
	f := o.log.files
	for i := range format.FutureSuffixes {
		number := format.FutureID(i + 1)
		dir := number.Dir(f.dir)
		switch _, err := f.fs.Stat(dir); {
		case vfs.IsNotExist(err):
		case err != nil:
			return err
		case number == o.state.Future:
			if err := o.takeOver(dir); err != nil {
				return fmt.Errorf("take over %s: %w", dir, err)
			}
		default:
			if err := removeDirectory(f.fs, dir); err != nil {
				return err
			}
		}
	}
	o.log.futureLog.last, o.log.futureLog.opened = o.state.Future, o.state.Future
	return nil
}

// takeOver replaces the log's own directory by another one. After a crash in between one of the two has the
// wrong name, and Open finishes the swap.
func (o *opening) takeOver(dir string) error {
	f := o.log.files
	err := f.whileOwner(func() error {
		f.noteSwap() // readers of an earlier Log know the old files
		return nil
	})
	if err != nil {
		return err
	}
	if err := removeLog(f.fs, f.dir, o.log.config.TopicID); err != nil {
		return err
	}
	if err := f.fs.Rename(dir, f.dir); err != nil {
		return err
	}
	return f.fs.SyncDir(path.Dir(f.dir))
}

// removeFutures deletes the future logs of the partition in dir.
func removeFutures(fs vfs.FS, dir string) error {
	for i := range format.FutureSuffixes {
		if err := removeIfPresent(fs, format.FutureID(i+1).Dir(dir)); err != nil {
			return err
		}
	}
	return nil
}

func removeIfPresent(fs vfs.FS, dir string) error {
	if err := removeDirectory(fs, dir); !vfs.IsNotExist(err) {
		return err
	}
	return nil
}
