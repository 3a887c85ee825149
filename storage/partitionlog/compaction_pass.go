package partitionlog

import (
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// A pass survives the process that began it. chronik-compaction has the range of its keys and how far it has
// cleaned; a later process reads the keys again and cleans the rest.
//
//	                 compacted                      end
//	|~~~~~~~~~~~~~~~~~~~~|~~~~~~~~~~~~~~~~~~~~~~~~~~~|
//	 ~~~~~~~~~~~~~~~~~                                  cleaned: the segments there are done with
//	                      ~~~~~~~~~~~~~~~~~~~~~~~~~~~   keys to read again, less what is already removed
//
// It may continue with an earlier end, if not all keys fit or are decided yet: the cleaned part is correct
// for fewer keys too. It may not continue with a later one.
//
// A kill costs reading the keys again, and the current group of segments. If a process is killed again and
// again before it gets that far, it takes half as many dirty bytes each time, until there is time to clean a
// group; an uninterrupted pass allows the next one twice as many. So a log is compacted however short the
// time between two kills is, as long as one group can be read and written in it.

// minPassBytes is the least that a pass takes up, unless segments are smaller.
const minPassBytes = 1 << 20

// notedEvery is how many bytes of unchanged segments are between two records of the progress of a pass. Each
// swap of segments is recorded as well, and a pass that was interrupted early records its progress more
// often.
const notedEvery = 16 << 20

// begin starts a pass, or continues one that was interrupted.
func (c *Compaction) begin() error {
	if err := c.selectRange(); err != nil {
		return err
	}
	c.outcomes, c.at, c.mapped, c.unnoted, c.runs = nil, 0, 0, 0, nil
	c.keyFile.close()
	c.keyFile, c.unput, c.records, c.before, c.superseded = nil, nil, 0, 0, c.superseded[:0]
	if c.keys == nil {
		c.keys = newKeyMap(int64(c.to-c.from), c.maxBytes)
	} else {
		c.keys.clear()
	}
	c.ongoing, c.ended = map[int64]struct{}{}, map[int64]struct{}{}
	c.Passes++
	c.run = c.mapKeys
	return c.announce()
}

// selectRange takes the current state of the log and finds out what there is to do.
func (c *Compaction) selectRange() error {
	l := c.log
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	c.view, c.config, c.producers = l.View(), l.config, new(l.producers.table.Clone())
	dirty := l.local.dirtyRange(c.now, l.config.MinCompactionLagMs)
	purgeDue := l.deadline.purgeDue(c.now, dirty)
	c.from, c.to = dirty.from, min(dirty.to, c.producers.Open.Stable(0, dirty.to))
	c.to = min(c.to, max(c.from, l.limits.at(c.now)))
	c.purging, c.tombstones, c.hole = c.from == c.to && purgeDue, false, l.local.segments[0].erased.Load()
	c.probing = l.deadline.isOverdue(dirty) || purgeDue
	if l.Behind() || c.from >= c.to && !c.purging {
		return ErrNothingToCompact
	}
	c.spans, l.limits.passEnd = c.spans[:0], max(l.limits.passEnd, c.to)
	for i := range c.view.segments {
		sp := c.view.span(i)
		if sp.active || sp.base >= c.to {
			break
		}
		c.spans = append(c.spans, sp)
	}
	return nil
}

// announce decides how much of the log the pass covers, and records its start in chronik-compaction. That
// also clears any recorded swap: after a crash, Open would mistake the files of new segments for those of
// that swap.
func (c *Compaction) announce() error {
	f := c.log.files
	flushing := f.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	p := f.reached()
	c.pass = p.Pass
	if c.pass.End <= c.from {
		c.pass.End, c.pass.Cleaned = 0, 0
	}
	c.first = max(c.from, c.pass.Cleaned) // what is cleaned already supersedes nothing that is left
	c.dirty = 0
	for _, sp := range c.spans {
		if sp.end > c.first {
			c.dirty += sp.size
		}
	}
	c.end = c.to
	if c.pass.End > 0 {
		c.end = min(c.to, c.pass.End)
	}
	if c.pass.Begun {
		taken := c.dirty
		if c.pass.Limit > 0 {
			taken = min(taken, c.pass.Limit)
		}
		c.pass.Limit = max(taken/2, min(minPassBytes, c.config.SegmentBytes))
	}
	c.pass.Begun = true
	if err := c.note(format.CompactionProgress{Compacted: p.Compacted, Pass: c.pass}); err != nil {
		return err
	}
	f.swapped = false
	return nil
}

// note puts on record how far compaction has come.
func (c *Compaction) note(p format.CompactionProgress) error {
	if err := c.log.files.writeProgress(p); err != nil {
		return err
	}
	c.log.files.noteReached(p)
	return nil
}

// here returns the progress to record once the segments below cleaned are done.
func (c *Compaction) here(cleaned protocol.Offset) format.CompactionProgress {
	p := c.log.files.reached()
	p.Pass = format.Pass{Limit: c.pass.Limit, End: c.end, Cleaned: max(c.pass.Cleaned, cleaned)}
	return p
}

// skipCleaned skips the segments that an interrupted pass has already cleaned.
func (c *Compaction) skipCleaned() {
	c.at = 0
	for c.at < len(c.spans) && c.spans[c.at].end <= c.pass.Cleaned {
		c.at++
	}
}

// noteEvery returns how many bytes of segments should be read between two notes.
func (c *Compaction) noteEvery() int64 {
	if c.pass.Limit > 0 {
		return min(notedEvery, c.pass.Limit/2)
	}
	return notedEvery
}

// passed records that a group of segments stays unchanged.
func (c *Compaction) passed(g *cleaning) error {
	if c.unnoted += g.size; c.unnoted < c.noteEvery() {
		return nil
	}
	c.unnoted = 0
	return c.note(c.here(g.end))
}

// finish ends a pass. The next one begins where it has ended, unless that is all there was.
func (c *Compaction) finish() error {
	p := c.log.files.reached()
	p.Pass = format.Pass{Limit: c.pass.Limit}
	if c.end > c.from {
		p.Compacted = c.end
		if c.pass.Cleaned == 0 {
			p.Pass.Limit *= 2
		}
		if p.Pass.Limit >= c.dirty {
			p.Pass.Limit = 0
		}
	}
	if err := c.note(p); err != nil {
		return err
	}
	if c.end > c.from || c.purging {
		c.notePass()
	}
	if c.end <= c.from || c.end >= c.to {
		c.done = true
		return nil
	}
	if err := c.begin(); !errors.Is(err, ErrNothingToCompact) {
		return err
	}
	c.done = true
	return nil
}
