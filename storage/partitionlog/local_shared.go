package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// These methods keep the shared ranges of the segments, and ask the sorter for its work.

// busyBytes is the attachment.recentBytes from which a compacted log writes its batches to its files at
// once. The sorter would have to read and copy all of them for compaction, which costs more than an fsync at
// each checkpoint.
const busyBytes = 8 << 20

// leaveShared notes that the next batch of the active segment stays in the shared log. It returns false if
// the batch has to be written to the file.
func (l *localLog) leaveShared(b batch.Batch, compact bool) bool {
	shared := l.shard.shared
	if shared == nil || shared.writesThrough() || l.replaying() {
		return false
	}
	if compact && l.shard.recentBytes >= busyBytes && shared.hasRoom.Load() {
		return false
	}
	// A leader epoch has only one batch with a given base offset.
	found, err := shared.store.Find(l.shard.group, b.BaseOffset())
	if err != nil || found.Base != b.BaseOffset() || found.Epoch != b.LeaderEpoch() || found.Size != len(b) {
		return false
	}
	s, from := l.last(), l.active.Size
	s.setSharedRanges(s.sharedRanges().With(format.SharedRange{
		Group: l.shard.group, Base: found.Base, Next: found.Next,
		From: from, To: from + SegmentPosition(len(b)), At: found.At,
	}))
	return true
}

// reportMissing reports the missing ranges of a log that was just opened.
func (l *localLog) reportMissing() {
	for _, s := range l.segments {
		for _, r := range s.sharedRanges() {
			if r.Missing() {
				_ = s.missingError(&r) // readers get the error
			}
		}
	}
}

// maybeAskSorter is called after a checkpoint, and asks for the work that checkpoints leave out.
func (l *localLog) maybeAskSorter(compact bool) {
	if l.shard.shared == nil {
		return
	}
	offsets, awaited := l.wantsSorted(compact)
	if l.shard.countAwaited(awaited); len(offsets) > 0 || slices.ContainsFunc(l.segments, l.indexLags) {
		l.shard.askSorter()
	}
}

const (
	// Each shared range takes space in the State. A log with more than manyRanges has the oldest of those
	// sorted that are smaller than smallRange.
	manyRanges = 32
	smallRange = 64 << 20
)

// wantsSorted returns the closed segments that compaction waits for, and small ranges if there are many.
// It also returns the size of the former.
func (l *localLog) wantsSorted(compact bool) (offsets []sharedlog.Claim, bytes int64) {
	ranges := l.captureShared().Ranges
	for i, r := range ranges {
		excess := len(ranges) > manyRanges && i < len(ranges)-manyRanges/2 && r.To-r.From < smallRange
		awaited := compact && r.Base < l.active.Base
		if r.Base >= l.sortable || r.Missing() || !excess && !awaited {
			continue
		}
		offsets = append(offsets, sharedlog.Claim{Group: r.Group, Base: r.Base, Next: r.Next})
		if awaited {
			bytes += r.To - r.From
		}
	}
	return offsets, bytes
}

// The sorter writes the index files of a segment with shared ranges when they lack lazyEntries entries, or
// when the segment is closed and has at least lazySegmentBytes, or an index that is too large to stay in
// memory. The other segments are scanned if a later process needs their index.
const (
	lazyEntries      = 1024
	lazySegmentBytes = 16 << 20
)

// indexLags reports whether the sorter should write the index files of a segment.
func (l *localLog) indexLags(s *Segment) bool {
	c := l.captureSegment(s, 0)
	lacking := c.mark.OffsetEntries - s.durableIndex().OffsetEntries
	return c.lazy && c.loaded && !s.indexDurable(c.mark) &&
		(lacking >= lazyEntries || c.sealed && (c.size >= lazySegmentBytes || l.shard.isLargeToPin(c.mark)))
}

func (s *Segment) sharedRanges() format.SharedRanges {
	if ranges := s.shared.Load(); ranges != nil {
		return *ranges
	}
	return nil
}

// setSharedRanges publishes the ranges of a segment. The caller holds the lock of the log.
func (s *Segment) setSharedRanges(ranges format.SharedRanges) { s.shared.Store(&ranges) }
