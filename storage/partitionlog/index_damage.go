package partitionlog

import (
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// partialIndexError says that damaged batches keep a scan from finding the aborted transactions of a segment.
// It has the other two indexes. The segment remembers it until a repair or a deletion may have removed the
// cause, and nothing of it is written to a file.
type partialIndexError struct {
	error
	format.Indexes
	repairs uint64          // files.repairs before the scan
	start   protocol.Offset // of the log
}

// Unwrap returns the error of the damaged batch.
func (e *partialIndexError) Unwrap() error { return e.error }

// searchIndexes is indexes for callers that do not need the aborted transactions.
func (sp *span) searchIndexes() (format.Indexes, error) {
	x, err := sp.indexes()
	if partial, is := errors.AsType[*partialIndexError](err); is {
		return partial.Indexes, nil
	}
	return x, err
}

// rebuildUnlessDamaged is rebuild, but returns a *partialIndexError for damage, and does not scan again then.
func (sp *span) rebuildUnlessDamaged() (format.IndexBuilder, error) {
	repairs, start := sp.files.repairs.Load(), sp.view.start
	if known := sp.partial; known != nil && known.repairs == repairs && known.start >= start {
		return format.IndexBuilder{}, known
	}
	sp.partial = nil
	b, err := sp.rebuild(int(sp.files.indexInterval.Load()))
	if !isDamage(err) || b.Size < sp.size {
		return b, err
	}
	partial := &partialIndexError{err, format.Indexes{Offsets: b.Offsets, Times: b.Times}, repairs, start}
	if sp.files.shared != nil { // Other logs get no repairs.
		sp.partial = partial
	}
	return b, partial
}

// removeIndexFile removes an index file that is outdated, for example because batches get other positions.
// The removal is durable with the next State.
func (s *Segment) removeIndexFile(suffix string) error {
	err := s.files.fs.Remove(s.name(suffix))
	if vfs.IsNotExist(err) {
		return nil
	}
	s.files.named.Add(1)
	return err
}

// spanOf returns a segment as the view shows it, or false if it has left the log.
func (v *View) spanOf(s *Segment) (span, bool) {
	if i := v.find(s.base); i >= 0 && v.segments[i] == s {
		return v.span(i), true
	}
	return span{}, false
}

// reindex replaces the offset and time indexes of a repaired segment. It closes an active segment first, so
// that appends need not wait for the scan. Where it gives up, the old indexes only make searches slower.
func (l *Log) reindex(s *Segment) {
	l.maybeRollFrom(s)
	sp, found := l.View().spanOf(s)
	if !found || sp.active {
		return
	}
	old, err := sp.indexes()
	if err != nil {
		return
	}
	b, _, err := sp.scanIndexes(int(l.files.indexInterval.Load()))
	if err != nil {
		return
	}
	b.Aborted = old.Aborted
	l.mu.Lock()
	defer l.mu.Unlock()
	s.loading.Lock()
	defer s.loading.Unlock()
	b.Current, b.Size = b.Mark(), sp.size
	s.pinIndex(b.Indexes, b.Current)
	s.info.Store(new(b.Sealed()))
	s.rewriteIndex.Store(true)
	l.files.manifestWanted.Add(1)
}

// maybeRollFrom closes a segment if it is the active one.
func (l *Log) maybeRollFrom(s *Segment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	local := &l.local
	if s != local.last() || l.sortError() != nil || l.restoring != nil || local.replaying() ||
		local.load(l.View()) != nil {
		return
	}
	if err := local.roll(l.end); err != nil {
		_ = l.files.fail(err) // The owner's next call returns it.
		return
	}
	l.publish()
}
