package partitionlog

import (
	"io"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// clean filters the next batch into the cleaned segment of the current group, or ends the group.
func (c *Compaction) clean() error {
	if c.group == nil {
		if c.probing && c.at < len(c.spans) && c.spans[c.at].base < c.end && !c.joinsNext() {
			c.probe()
			return nil
		}
		return c.beginGroup()
	}
	before := c.group.index.Size
	if err := c.cleanNext(); err == io.EOF {
		return c.endGroup()
	} else if err != nil {
		return err
	}
	c.moved += c.group.index.Size - before
	c.Written += c.group.index.Size - before
	if c.reader.want < c.group.end {
		return nil
	}
	if grown, err := c.group.grow(); grown || err != nil {
		return err
	}
	return c.endGroup()
}

// cleanNext handles the next batch, or a whole run of superseded ones. It returns io.EOF if the group has no
// more.
func (c *Compaction) cleanNext() error {
	if run := c.supersededRun(); run != nil {
		return c.skipRun(run)
	}
	b, err := c.nextBatch(&c.reader, &c.at, 0)
	if err != nil {
		return err
	}
	if b.BaseOffset() >= c.group.end {
		return io.EOF
	}
	rest, err := c.retain(b)
	if err != nil {
		return err
	}
	return c.group.add(b, rest)
}

// beginGroup starts a group with as many of the next segments as fit into one segment even if nothing is
// removed. The key map has no keys from c.end on, so segments from there on stay unchanged.
func (c *Compaction) beginGroup() error {
	first := c.at
	if first >= len(c.spans) || c.spans[first].base >= c.end {
		return c.finish()
	}
	n, size, entries := first, int64(0), 0
	for n < len(c.spans) && c.spans[n].base < c.end {
		sp := c.spans[n]
		next := max(sp.info.Load().Mark.Bytes()) + entries
		if n > first && (size+sp.size > min(c.config.SegmentBytes, format.MaxSegmentBytes) ||
			next > c.config.MaxIndexBytes || sp.end-1-c.spans[first].base > math.MaxInt32) {
			break
		}
		size, entries = size+sp.size, next
		n++
	}
	group, err := newCleaning(c, c.spans[first:n])
	c.group = group
	return err
}

// endGroup swaps the segments of the group, if the new one is any different.
func (c *Compaction) endGroup() error {
	c.reader.close()
	group := c.group
	c.at = group.next
	changed, err := group.finish()
	if err != nil {
		return err
	}
	c.group = nil
	if changed {
		c.unnoted = 0
		return nil
	}
	return c.passed(group)
}

// retain returns the rest of a batch: the batch itself, one with fewer records or a delete horizon, or nil.
func (c *Compaction) retain(b batch.Batch) (batch.Batch, error) {
	transactional := b.IsTransactional()
	if b.IsControl() {
		return c.retainMarker(b)
	}
	if transactional && b.Count() > 0 {
		c.ongoing[b.ProducerID()] = struct{}{}
	}
	if b.BaseOffset() >= c.end {
		return b, nil
	}
	aborted := c.outcomes.aborted(b)
	if aborted && b.LastOffset() >= c.end {
		return b, nil
	}
	if b.Count() == 0 || aborted {
		c.Removed += int64(b.Count())
		return c.remainder(b), nil
	}
	kept, tombstones, err := c.choose(b)
	if err != nil {
		c.noteUnreadable(b)
		return b, nil
	}
	c.Removed += int64(b.Count()) - int64(kept)
	c.tombstones = c.tombstones || tombstones
	_, set := b.DeleteHorizon()
	switch needs := tombstones && !set; {
	case kept == 0:
		return c.remainder(b), nil
	case needs:
		return c.retainer.Retain(b, c.keep, c.horizon())
	case kept < int(b.Count()):
		return c.retainer.Retain(b, c.keep, batch.NoHorizon)
	}
	return b, nil
}

// noteUnreadable counts a batch whose checksum is right but whose records cannot be decoded, because a client
// wrote it like that. The batch is kept whole, so that it does not block the compaction of the rest.
func (c *Compaction) noteUnreadable(b batch.Batch) {
	if c.Unreadable == 0 {
		c.Unread = b.BaseOffset()
	}
	c.Unreadable++
}

// horizon returns the time until which tombstones stay that this compaction sees first (KIP-534). Lagging
// consumers can read them for at least that long.
func (c *Compaction) horizon() int64 {
	if c.now > math.MaxInt64-c.config.DeleteRetentionMs {
		return math.MaxInt64
	}
	return c.now + c.config.DeleteRetentionMs
}

// expired reports whether the tombstones or the marker of a batch may go.
func (c *Compaction) expired(b batch.Batch) bool {
	horizon, set := b.DeleteHorizon()
	return set && c.now >= horizon && c.group.purges
}

// purge notes that a tombstone or a marker goes.
func (c *Compaction) purge(offset protocol.Offset) { c.group.purged = max(c.group.purged, offset+1) }

// choose decides on each record of a batch and fills c.keep.
func (c *Compaction) choose(b batch.Batch) (kept int, tombstones bool, err error) {
	c.keep = c.keep[:0]
	expired := c.expired(b)
	next := c.nextToClean(b)
	err = b.Entries(func(e batch.Entry) bool {
		stays := e.Offset >= c.end
		if !stays && e.Offset >= c.view.start && e.Key != nil {
			stays = !c.isSuperseded(next, len(c.keep), e.Key)
			if stays && e.Tombstone && expired {
				stays = false
				c.purge(e.Offset)
			}
		}
		if stays {
			kept++
			tombstones = tombstones || e.Tombstone
		}
		c.keep = append(c.keep, stays)
		return true
	})
	if err == nil && next != nil {
		*next += uint64(len(c.keep))
	}
	return kept, tombstones, err
}

// remainder returns the rest of a batch whose records are all removed: nothing, unless it is the last one of
// a known producer. Readers of the files learn the last sequence number from it.
func (c *Compaction) remainder(b batch.Batch) batch.Batch {
	if !b.HasProducer() {
		return nil
	}
	p := c.producers.Find(b.ProducerID())
	if p == nil || p.Epoch != b.ProducerEpoch() || p.Count == 0 ||
		p.Batches[p.Count-1].LastOffset != b.LastOffset() {
		return nil
	}
	if b.Count() == 0 {
		return b
	}
	return b.Emptied()
}

// retainMarker decides whether a control batch stays. A transaction marker gets a delete horizon once a
// compaction finds no record of its transaction left, and is removed after that horizon (KIP-534). It stays
// as long as it is the last batch of a known producer. All other control batches stay.
//
// A pass that was interrupted does not know the part that was cleaned before. So the first marker of each
// producer stays there, as if records of its transaction were left. If the marker were removed while there
// are some, nobody could tell any more that they were aborted.
func (c *Compaction) retainMarker(b batch.Batch) (batch.Batch, error) {
	kind := format.MarkerOf(b)
	if kind != format.MarkerAbort && kind != format.MarkerCommit {
		return b, nil
	}
	id := b.ProducerID()
	_, ongoing := c.ongoing[id]
	if _, ended := c.ended[id]; !ended && c.pass.Cleaned > c.spans[0].base {
		ongoing = true
	}
	delete(c.ongoing, id)
	c.ended[id] = struct{}{}
	if p := c.producers.Find(id); ongoing || b.BaseOffset() >= c.end || p != nil && p.Updated == b.LastOffset() {
		return b, nil
	}
	if _, set := b.DeleteHorizon(); !set {
		c.keep = append(c.keep[:0], true)
		return b.Retain(c.keep, c.horizon())
	}
	if c.expired(b) {
		c.purge(b.LastOffset())
		c.Removed++
		return nil, nil
	}
	return b, nil
}
