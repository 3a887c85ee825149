package partitionlog

import (
	"io"
	"maps"
	"math"

	"github.com/chronik-go/chronik/protocol"
)

// compactionDeadline bounds how long a replica keeps superseded values and expired tombstones, whatever its
// dirty ratio is and also if nothing is appended. Times are milliseconds since the epoch on the cleaner's
// clock, since producers choose the timestamps of records.
//
// A pass may rewrite the whole log, so the deadline asks for one pass in a period, over all dirty records.
type compactionDeadline struct {
	period  int64           // 0: there is no deadline
	seenEnd protocol.Offset // the end of the log at the last AgeDirty
	end     protocol.Offset // the records below it have to be compacted
	endTime int64           // when the log ended there
	due     int64
	overdue bool
	// partialAt is when a pass no longer waits for all overdue records to be cleanable.
	partialAt int64
	purgeAt   int64 // when the tombstones of the compacted part have expired; 0: it has none
}

// startGraceMs is how long a log that was opened with old dirty records is left alone, so that a node does
// not compact all its logs while it catches up.
const startGraceMs = 10 * 60 * 1000

// AgeDirty is called regularly for a compacted log, before DirtyStats and from any goroutine. It makes each
// record due for compaction within limit milliseconds, unless limit is 0. For that, and for
// max.compaction.lag.ms, it closes the active segment. After an error the log takes no more writes.
func (l *Log) AgeDirty(now, limit int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil || !l.config.Compact || len(l.View().Remote().Segments) > 0 {
		return err
	}
	d, v, oldest, firstDirty := &l.deadline, l.View(), l.local.active.FirstTimestamp, l.local.firstDirty()
	// Appends close the segments of a busy log, by their own timestamps.
	closes := d.seenEnd == l.end && oldest >= 0 && now-oldest > l.config.MaxCompactionLagMs
	first := d.period == 0
	d.seenEnd, d.period = l.end, limit
	if first && limit != 0 {
		if sp := v.span(v.find(firstDirty)); !sp.active {
			oldest = sp.recorded().MaxTimestamp
		}
		d.resume(now, oldest, firstDirty > l.local.segments[0].base)
	} else if d.advance(now, firstDirty) {
		closes = true
	}
	if !closes {
		return nil
	}
	return l.closeActive()
}

// resume estimates the deadline of the previous process from the time of the oldest dirty records, so that
// restarts do not postpone it. compacted says that the log has a part that is not dirty.
func (d *compactionDeadline) resume(now, oldest int64, compacted bool) {
	d.end, d.endTime = d.seenEnd, now
	d.due = min(now+d.period, max(now+startGraceMs, min(oldest, now)+d.period))
	if compacted {
		d.purgeAt = now + d.period/2 // This also comes on a node that restarts once in each period.
	}
}

// advance moves the deadline on, and reports whether it has passed, so that the active segment must close.
func (d *compactionDeadline) advance(now int64, firstDirty protocol.Offset) (passed bool) {
	switch {
	case d.period == 0:
		d.overdue, d.purgeAt = false, 0
	case d.end <= firstDirty:
		d.end, d.endTime, d.due, d.overdue = d.seenEnd, now, d.endTime+d.period, false
	case now >= d.due:
		if !d.overdue {
			d.end, d.endTime, d.overdue, d.partialAt = d.seenEnd, now, true, now+d.period
		}
		d.due, passed = now+d.period, true
	}
	return passed
}

// closeActive begins a new segment, unless the active one is empty or a replay decides where it ends.
func (l *Log) closeActive() error {
	if l.local.active.Size == 0 || !l.local.replay.over(l.end, l.local.active.Size) {
		return nil
	}
	err := l.local.load(l.View())
	if err != nil {
		return err
	}
	if err = l.local.roll(l.end); err != nil {
		return l.files.fail(err)
	}
	l.local.retire(l.start)
	l.publish()
	return nil
}

// isOverdue reports whether dirty records have reached their deadline.
func (d *compactionDeadline) isOverdue(dirty dirtyRange) bool { return d.overdue && dirty.from < d.end }

// overdueBelow returns the offset up to which the log must be cleanable before the deadline asks for a pass.
func (d *compactionDeadline) overdueBelow(now int64, dirty dirtyRange) protocol.Offset {
	switch {
	case !d.isOverdue(dirty):
		return math.MaxInt64
	case now >= d.partialAt:
		return dirty.from + 1
	}
	return d.end
}

// purgeDue reports whether the log needs a pass for its tombstones alone.
func (d *compactionDeadline) purgeDue(now int64, dirty dirtyRange) bool {
	if d.isOverdue(dirty) && now < d.partialAt { // The pass for the dirty records comes soon.
		return false
	}
	return d.purgeAt > 0 && now >= d.purgeAt && dirty.from > dirty.base && dirty.to >= dirty.from
}

// notePass is called after a pass. One that was interrupted has not seen all tombstones.
func (c *Compaction) notePass() {
	l := c.log
	l.mu.Lock()
	defer l.mu.Unlock()
	d := &l.deadline
	d.partialAt = c.now + d.period
	if d.purgeAt = 0; d.period > 0 && (c.tombstones || c.pass.Cleaned > 0) {
		d.purgeAt = max(c.horizon(), c.now+d.period)
	}
}

// joinsNext reports whether the next segment is small, and not much larger than its successor. The deadline
// closes a segment in each period, and these would otherwise pile up in a log whose keys do not repeat.
func (c *Compaction) joinsNext() bool {
	rest := c.spans[c.at:]
	return len(rest) > 1 && rest[1].base < c.end && rest[0].size <= 2*rest[1].size &&
		rest[0].size+rest[1].size <= c.config.SegmentBytes/8
}

// probe reads the next segment without writing, and begins a group there only if it finds something to
// change. A pass for a deadline may have a single dirty record, and must not copy the whole log for it.
func (c *Compaction) probe() {
	before, trial := *c, &cleaning{purges: c.log.files.purge.allowed()}
	c.ongoing, c.ended = maps.Clone(c.ongoing), maps.Clone(c.ended)
	c.run = func() error {
		b, err := c.nextBatch(&c.reader, &c.at, 0)
		if err != nil && err != io.EOF {
			return err
		}
		unchanged := false
		if err == nil {
			c.group = trial
			rest, err := c.retain(b)
			if c.group = nil; err != nil {
				return err
			}
			unchanged = b.Header().IsFiller() || rest != nil && &rest[0] == &b[0]
		}
		if unchanged && c.reader.want < c.spans[before.at].end {
			return nil
		}
		c.reader.close()
		if c.at, c.run = before.at, c.clean; unchanged {
			c.at++
			return c.passed(&cleaning{size: c.spans[before.at].size, end: c.spans[before.at].end})
		}
		c.ongoing, c.ended = before.ongoing, before.ended
		c.Removed, c.Unreadable = before.Removed, before.Unreadable
		c.cleaned, c.cleanedBefore = before.cleaned, before.cleanedBefore
		return c.beginGroup()
	}
}
