package partitionlog

import (
	"math"

	"github.com/chronik-go/chronik/protocol/batch"
)

// batchRun is a sequence of adjacent batches in a dirty segment, of which nothing stays if all of their
// records are superseded. A pass notes the runs while it reads the keys, and does not read such a run a
// second time. So the further compaction is behind, the less it costs for each byte.
type batchRun struct {
	gap
	from, to        SegmentPosition
	number, records uint64 // of the first record, and how many there are
}

const (
	// maxRuns bounds the memory for runs to about 2 MiB. Later batches of the pass are read twice.
	maxRuns = 1 << 15
	// minRunBytes is the size at which a run ends, unless the segments are small or the dirty part is large.
	minRunBytes = 64 << 10
)

// noteRun adds the batch that was just read to the runs. number is that of its first record.
func (c *Compaction) noteRun(b batch.Batch, number uint64) {
	h, records := b.Header(), c.records-number
	isDirty := h.BaseOffset >= max(c.first, c.view.start)
	if records == 0 || !isDirty || b.IsTransactional() || c.remainder(b) != nil {
		return
	}
	next := batchRun{
		gap:  gap{h.BaseOffset, h.LastOffset, h.LeaderEpoch},
		from: c.reader.at - SegmentPosition(len(b)), to: c.reader.at, number: number, records: records,
	}
	full := max(min(minRunBytes, c.config.SegmentBytes/4), 2*c.dirty/maxRuns)
	if n := len(c.runs); n > 0 && c.runs[n-1].to-c.runs[n-1].from < full && c.runs[n-1].extend(next) {
		return
	}
	if len(c.runs) < maxRuns {
		c.runs = append(c.runs, next)
	}
}

// extend appends next if it follows directly and one filler can stand for both.
func (r *batchRun) extend(next batchRun) bool {
	if next.base != r.last+1 || next.from != r.to || next.epoch != r.epoch || next.last-r.base >= math.MaxInt32 {
		return false
	}
	r.last, r.to, r.records = next.last, next.to, r.records+next.records
	return true
}

// supersededRun returns the run at which the reader stands if nothing of it stays, and otherwise nil.
func (c *Compaction) supersededRun() *batchRun {
	if !c.reader.open() {
		return nil
	}
	for len(c.runs) > 0 && c.runs[0].base < c.reader.want {
		c.runs = c.runs[1:]
	}
	if len(c.runs) == 0 {
		return nil
	}
	r := &c.runs[0]
	isNext := r.base == c.reader.want && r.from == c.reader.at && r.number == c.cleaned
	if !isNext || r.last >= c.end || !c.superseded.hasAll(r.number, r.records) {
		return nil
	}
	return r
}

// skipRun removes a run without reading it.
func (c *Compaction) skipRun(r *batchRun) error {
	c.reader.skipTo(r.to, r.last+1)
	c.cleaned += r.records
	c.Removed += int64(r.records)
	c.group.changed = true
	c.group.skipped += r.to - r.from
	return c.group.widenGap(r.gap)
}
