package partitionlog

import (
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// DirtyStats describes how much of a log is not compacted yet.
type DirtyStats struct {
	// Ratio is the dirty ratio: the bytes that were never compacted, divided by all cleanable bytes.
	Ratio float64
	// Bytes is the number of cleanable bytes that were never compacted.
	Bytes int64
	// Due reports whether the log's configuration asks for a compaction: the ratio is exceeded, a record would
	// get older than max.compaction.lag.ms, or a pass was interrupted, whose cleaned part lowers the ratio
	// although its end was not reached.
	Due bool
	// Held reports that the log would be Due after a checkpoint. Segments that were closed since
	// the last checkpoint cannot be compacted.
	Held bool
	// Overdue reports that the log is Due because of its deadline; see Log.AgeDirty.
	Overdue bool
}

// DirtyStats returns how much there is to compact at the time now (milliseconds since the epoch). It may be
// called from any goroutine.
func (l *Log) DirtyStats(now int64) DirtyStats {
	l.mu.Lock()
	dirty := l.local.dirtyRange(now, l.config.MinCompactionLagMs)
	w := dirtyScan{
		config: l.config, view: l.View(), from: dirty.from, now: now,
		interrupted: l.files.reached().Pass.End > dirty.from,
		overdue:     l.deadline.overdueBelow(now, dirty), purge: l.deadline.purgeDue(now, dirty),
	}
	to, closed := dirty.to, l.local.cleanable(now, l.config.MinCompactionLagMs, l.local.last().base)
	l.mu.Unlock()
	d := w.dirtyStats(to)
	d.Held = !d.Due && closed > to && w.dirtyStats(closed).Due
	return d
}

// dirtyScan holds the inputs for computing the DirtyStats of a log.
type dirtyScan struct {
	config      Config
	view        *View
	from        protocol.Offset // first dirty
	now         int64
	interrupted bool
	overdue     protocol.Offset // see compactionDeadline.overdueBelow
	purge       bool
}

// dirtyStats measures the segments below an offset.
func (w *dirtyScan) dirtyStats(to protocol.Offset) (d DirtyStats) {
	c, v := &w.config, w.view
	clean, first := int64(0), -1
	for i := range v.segments {
		sp := v.span(i)
		switch {
		case sp.active || sp.base >= to:
		case sp.end <= w.from:
			clean += sp.size
		default:
			d.Bytes += sp.size
			if first < 0 {
				first = i
			}
		}
	}
	// A tombstone that is removed here would bring back the older value in the bucket.
	if !c.Compact || d.Bytes == 0 && !w.purge || len(v.Remote().Segments) > 0 {
		return d
	}
	d.Ratio = float64(d.Bytes) / float64(max(1, clean+d.Bytes))
	d.Overdue = to >= w.overdue || w.purge
	d.Due = d.Ratio > c.MinCleanableRatio || w.interrupted || d.Overdue // as in Kafka: 1 is never passed
	if !d.Due && c.MaxCompactionLagMs < math.MaxInt64 {
		if oldest, ok := v.span(first).firstTimestamp(); ok {
			d.Due = w.now-oldest > c.MaxCompactionLagMs
		}
	}
	return d
}

// firstTimestamp returns the largest timestamp of the segment's first batch that has one.
func (sp span) firstTimestamp() (int64, bool) {
	h, err := sp.acquire()
	if err != nil {
		return 0, false
	}
	defer h.Release()
	r := sp.scan(h.File, batch.HeaderSize)
	defer r.Close()
	for at := SegmentPosition(0); at < sp.size; {
		head, err := sp.header(&r, at, protocol.NoOffset)
		if err != nil {
			return 0, false
		}
		if head.MaxTimestamp >= 0 {
			return head.MaxTimestamp, true
		}
		at += SegmentPosition(head.Size)
	}
	return 0, false
}
