package sharepartition

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/queue"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// maxCachedBytes bounds the decompressed batches that a share-partition keeps for its next responses.
	maxCachedBytes = 8 << 20
	// maxCachedBatches keeps the search short if batches are small, when they are cheap to read anyway.
	maxCachedBatches = 256
	// maxStagedBytes bounds the staged jobs, and stagedOverhead is what each takes beside its batch.
	maxStagedBytes, stagedOverhead = 32 << 20, 64
	// stagingLead is how long before its due time a job is staged.
	stagingLead = 10 * time.Second
	// maxStagingSpan is how much later than the job that causes a read others may be due, to be staged with it.
	maxStagingSpan = 2 * time.Minute
)

// contents keeps the records of the jobs that are delivered next. Without it, a batch of a thousand jobs
// would be read and decompressed for each response that has one of them.
//
// Most jobs are delivered in about the order of the log, so the last few batches serve them. Scheduled jobs
// are not, since each batch can have all due times. Whenever a batch is read, its jobs that are due soon are
// therefore staged, each as a batch of its own. The span of "soon" shrinks as the staged jobs fill their
// memory.
type contents struct {
	index *queue.Index

	recent      []*batch.Selector // the most recently used one is last
	recentBytes int

	staged      map[protocol.Offset][]byte
	stagedBytes int
	isTight     bool // The node is short of memory, so nothing is staged.
}

func (c *contents) bytes() int { return c.recentBytes + c.stagedBytes }

// appendJobs appends a batch with the first n of some jobs, which are ascending by offset. n is at least 1.
func (c *contents) appendJobs(
	to []byte, view *partitionlog.View, taken []queue.Job, maxBytes int,
) (_ []byte, n int, err error) {
	first := taken[0]
	source := c.cached(first.Offset)
	if staged := c.staged[first.Offset]; source == nil && staged != nil {
		return append(to, staged...), 1, nil
	}
	if source == nil {
		if source, err = c.read(view, first); err != nil {
			return to, 0, err
		}
	}
	offsets := []protocol.Offset{first.Offset}
	for len(offsets) < len(taken) && source.Covers(taken[len(offsets)].Offset) {
		offsets = append(offsets, taken[len(offsets)].Offset)
	}
	return source.Append(to, offsets, maxBytes)
}

// delivered forgets the staged record of a job.
func (c *contents) delivered(offset protocol.Offset) {
	if staged, found := c.staged[offset]; found {
		c.stagedBytes -= cap(staged) + stagedOverhead
		if delete(c.staged, offset); len(c.staged) == 0 {
			c.staged = nil // A map does not shrink.
		}
	}
}

// stageNext reads at most one batch for the jobs that are due within stagingLead of a time, and reports
// whether there may be more to do.
func (c *contents) stageNext(view *partitionlog.View, nowMillis int64) bool {
	const maxJobsPerTurn = 1000
	for range maxJobsPerTurn {
		next, found := c.index.NextUpcoming(nowMillis + stagingLead.Milliseconds())
		if !found {
			return false
		}
		if c.staged[next.Offset] != nil || c.stagingSpan() <= 0 {
			continue
		}
		if source := c.cached(next.Offset); source != nil {
			c.stage(source, next)
		} else {
			_, _ = c.read(view, next) // The delivery tries again, and reports an error.
		}
		break
	}
	return true
}

// stagingSpan returns the span in milliseconds, which is not positive if nothing can be staged.
func (c *contents) stagingSpan() int64 {
	if c.isTight {
		return 0
	}
	return maxStagingSpan.Milliseconds() * int64(maxStagedBytes-c.stagedBytes) / maxStagedBytes
}

func (c *contents) cached(offset protocol.Offset) *batch.Selector {
	for i, source := range slices.Backward(c.recent) {
		if source.Covers(offset) {
			c.recent = append(slices.Delete(c.recent, i, i+1), source)
			return source
		}
	}
	return nil
}

func (c *contents) read(view *partitionlog.View, cause queue.Job) (*batch.Selector, error) {
	stored, err := view.ReadBatch(cause.Offset)
	if err != nil || stored == nil {
		return nil, cmp.Or(err, errNoProgress)
	}
	source, err := batch.NewSelector(stored, maxCachedBytes)
	if err != nil {
		return nil, err
	}
	c.recent, c.recentBytes = append(c.recent, source), c.recentBytes+source.Bytes()
	c.shrink(maxCachedBytes)
	c.stage(source, cause)
	return source, nil
}

// stage copies the scheduled jobs of a batch that are due soon after one of them.
func (c *contents) stage(source *batch.Selector, cause queue.Job) {
	if !source.IsIndexed() {
		return
	}
	first, end := source.Offsets()
	for offset := range c.index.ScheduledIn(first, end, cause.Due+c.stagingSpan()) {
		if c.stagingSpan() <= 0 {
			return
		}
		if c.staged[offset] != nil {
			continue
		}
		if c.staged == nil {
			c.staged = map[protocol.Offset][]byte{}
		}
		c.staged[offset], _, _ = source.Append(nil, []protocol.Offset{offset}, 0) // An indexed batch is sound.
		c.stagedBytes += cap(c.staged[offset]) + stagedOverhead
	}
}

// shrink drops the least recently used batches, except for the last one.
func (c *contents) shrink(maxBytes int) {
	for len(c.recent) > 1 && (c.recentBytes > maxBytes || len(c.recent) > maxCachedBatches) {
		c.recentBytes -= c.recent[0].Bytes()
		c.recent = slices.Delete(c.recent, 0, 1)
	}
}

// dropBatches frees all but the staged jobs.
func (c *contents) dropBatches() { c.recent, c.recentBytes = nil, 0 }
