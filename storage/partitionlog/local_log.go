package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// localLog is the list of the segments on this node, as Kafka's LocalLog is. It decides where a batch goes,
// and remembers which files a checkpoint has to sync or may remove. The lock of the Log guards it.
//
// Invariant: segments is never empty, and each segment ends where the next one begins. The last one is
// active and ends with the log, whose end the caller passes in. All others are closed.
type localLog struct {
	files    *files
	segments []*Segment // shared with views: replaced, never changed
	sealed   int64      // bytes of the closed segments
	active   activeSegment
	// replay says where a rebuilt log has to roll while bytes are written a second time.
	replay replay
	shard  attachment

	// unsynced are the segments that a flush may have to sync, ascending.
	unsynced []*Segment
	// retired are the segments that left the views and whose files the last checkpoint may still need.
	retired []*Segment
	// checkpointed is the base of the first segment that was active or had shared ranges at the last
	// checkpoint. Those below are durable and never written again.
	checkpointed protocol.Offset
	// sortable is the end of the log at the last checkpoint.
	sortable protocol.Offset
}

// last returns the active segment.
func (l *localLog) last() *Segment { return l.segments[len(l.segments)-1] }

// load makes sure that the index entries of the active segment are in memory. v is the latest view.
func (l *localLog) load(v *View) error {
	if l.active.loaded {
		return nil
	}
	return l.active.load(v.span(len(l.segments)-1), int(l.files.indexInterval.Load()))
}

// add gives a batch its position at the end of the active segment.
func (l *localLog) add(b batch.Batch, interval int) {
	a := &l.active
	l.mustSync(l.last())
	l.shard.recentBytes += int64(len(b))
	a.tail = a.tail.with(int32(b.BaseOffset()-a.Base), a.Size)
	a.Add(b.LastOffset(), b.MaxTimestamp(), len(b), interval)
}

// mustSync has the next flush look at a segment.
func (l *localLog) mustSync(s *Segment) {
	if n := len(l.unsynced); n == 0 || l.unsynced[n-1] != s && !slices.Contains(l.unsynced, s) {
		l.unsynced = append(l.unsynced, s)
	}
}

// shouldRoll reports whether a batch begins a new segment.
func (l *localLog) shouldRoll(b batch.Batch, c *Config) bool {
	a := &l.active
	if a.Size == 0 {
		return false
	}
	if !a.loaded || a.Size+int64(len(b)) > format.MaxSegmentBytes || !a.Fits(b.LastOffset()) {
		return true
	}
	if decided, roll := l.replay.decide(b, a.Size); decided {
		return roll
	}
	aged := a.FirstTimestamp >= 0 && b.MaxTimestamp()-a.FirstTimestamp > c.rollAfterMs(a.Base)
	return a.Size+int64(len(b)) > c.SegmentBytes || aged || a.Full(c.MaxIndexBytes) ||
		l.shard.indexOverBudget()
}

// roll closes the active segment, which is not empty, and begins an empty one at the end of the log. Its
// file is made by the first append.
func (l *localLog) roll(end protocol.Offset) error {
	switch {
	case !l.replaying() && l.last().sharedRanges().FileBytes(l.active.Size) == 0: // nothing to cut
	case len(l.replay.bases) == 0:
		if err := l.last().cutTo(l.active.Size); err != nil {
			return err
		}
	case l.replay.size > l.active.Size:
		l.keepLonger()
	}
	if err := l.seal(end); err != nil {
		return err
	}
	return l.replay.follow(l.last())
}

// seal is roll without a look at the files.
func (l *localLog) seal(end protocol.Offset) error {
	s, a := l.last(), &l.active
	l.mustSync(s) // its index files lack something, however long ago the last append was
	if a.loaded {
		a.MaybeAddTime()
		s.pinIndex(a.Indexes, a.Current)
	}
	s.info.Store(new(a.Sealed()))
	if len(s.sharedRanges()) == 0 {
		l.files.manifestWanted.Add(1)
	}
	l.shard.countIndex(0)
	l.sealed += a.Size
	l.segments = append(l.segments[:len(l.segments):len(l.segments)], newSegment(l.files, end))
	a.begin(end)
	return l.files.removeObsoleteAt(end)
}

// retire takes the segments that lie below the log start out of the log.
func (l *localLog) retire(start protocol.Offset) {
	n := 0
	for n+1 < len(l.segments) && l.segments[n+1].base <= start {
		l.sealed -= l.segments[n].info.Load().Size
		n++
	}
	if n == 0 {
		return
	}
	l.retired = append(l.retired, l.segments[:n]...)
	l.shard.askSorter() // it asks for the checkpoint that frees the disk
	l.segments = l.segments[n:len(l.segments):len(l.segments)]
	// No later checkpoint needs their unsynced data.
	for len(l.unsynced) > 0 && l.unsynced[0].base < l.segments[0].base {
		l.unsynced = l.unsynced[1:]
	}
}

// beginAt makes an empty segment the only one.
func (l *localLog) beginAt(base protocol.Offset) {
	l.segments, l.sealed = []*Segment{newSegment(l.files, base)}, 0
	l.active.begin(base)
}

// reset retires all segments, and begins again at an offset beyond their end.
func (l *localLog) reset(base protocol.Offset) error {
	if err := l.leaveReplay(); err != nil {
		return err
	}
	if err := l.files.removeObsoleteAt(base); err != nil {
		return err
	}
	l.retired, l.unsynced = append(l.retired, l.segments...), nil
	l.beginAt(base)
	return nil
}

// holdsClosed reports whether the segments follow each other in the log, and are all closed.
func (l *localLog) holdsClosed(old []*Segment) bool {
	first := slices.Index(l.segments, old[0])
	after := first + len(old)
	return first >= 0 && after < len(l.segments) && slices.Equal(l.segments[first:after], old)
}

// replace puts a compacted segment in the place of those that it was made of.
func (l *localLog) replace(old []*Segment, fresh *Segment) {
	l.sealed += fresh.info.Load().Size
	for _, s := range old {
		l.sealed -= s.info.Load().Size
	}
	first := slices.Index(l.segments, old[0])
	l.segments = slices.Concat(l.segments[:first], []*Segment{fresh}, l.segments[first+len(old):])
	l.unsynced = slices.DeleteFunc(slices.Clone(l.unsynced), func(s *Segment) bool {
		return slices.Contains(old, s)
	})
}

// dirtyRange divides a log: it is compacted from base up to from, and a pass may go on up to to.
type dirtyRange struct{ base, from, to protocol.Offset }

func (l *localLog) dirtyRange(now, minLagMs int64) dirtyRange {
	return dirtyRange{l.segments[0].base, l.firstDirty(), l.cleanable(now, minLagMs, l.checkpointed)}
}

// firstDirty returns the offset up to which all keys have been looked at.
func (l *localLog) firstDirty() protocol.Offset {
	return max(l.files.reached().Compacted, l.segments[0].base)
}

// cleanable returns the base offset of the first segment that must not be compacted. That is the segment at
// most, usually the one that was active at the last checkpoint, or an earlier segment with a record younger
// than min.compaction.lag.ms.
func (l *localLog) cleanable(now, minLagMs int64, most protocol.Offset) protocol.Offset {
	for _, s := range l.segments {
		info := s.info.Load()
		if s.base >= most || info == nil {
			return s.base
		}
		young := !info.Known || now-info.MaxTimestamp < minLagMs
		if minLagMs > 0 && young {
			return s.base
		}
	}
	return most
}
