package sharepartition

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/queue"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// maxCachedBytes bounds the decompressed batches that a share-partition keeps for its next responses.
	maxCachedBytes = 8 << 20
	// remoteRetry is how long jobs are passed over while their batch comes from remote storage.
	remoteRetry = 50 * time.Millisecond
)

// acquireJobs acquires ready jobs of a queue. The reply has batches with exactly those records.
func (a *Actor) acquireJobs(c *kit.Context, m *Acquire) Acquired {
	j, settings := a.jobs, a.settings()
	if j.workers[m.Session] = true; a.available() == 0 {
		return Acquired{}
	}
	aloneFrom := int16(math.MaxInt16)
	if settings.Deliveries > 2 {
		aloneFrom = settings.Deliveries - 1
	}
	taken := j.Take(min(m.MaxRecords, settings.Records-a.window.InFlight(), j.fairShare(settings.Records)), aloneFrom)
	reply, until := Acquired{Lock: settings.Lock}, a.deadlineAfter(c, settings.Lock)
	var data []byte
	var failed error
	for len(taken) > 0 && (data == nil || len(data) < m.MaxBytes) {
		grown, n, err := j.batches.appendJobs(data, a.replica.View(), taken, m.MaxBytes)
		if err != nil {
			failed = cmp.Or(failed, a.postpone(c, taken[0].Offset, err))
			taken = taken[1:]
			continue
		}
		if data != nil && len(grown) > m.MaxBytes {
			break
		}
		for _, one := range taken[:n] {
			a.window.Lock(one.Offset, one.Deliveries+1, m.Session, until)
			reply.Ranges = appendOffset(reply.Ranges, one.Offset, one.Deliveries+1)
		}
		data, taken = grown, taken[n:]
	}
	for _, one := range taken {
		j.Return(one.Offset)
	}
	if reply.Ranges == nil {
		return a.emptyReply(c, failed)
	}
	a.options.Metrics.delivered(reply.Ranges)
	reply.Jobs = data
	return reply
}

// fairShare returns how many jobs one response may have. Clients ask for hundreds, so the first few workers
// would otherwise hold all ready jobs or all locks, while the others idle. It counts with half of the locks,
// since a client may fetch the next response while it works on one.
func (j *jobs) fairShare(locks int) int {
	return (min(j.Counts().Ready, (locks+1)/2) + len(j.workers) - 1) / len(j.workers)
}

// postpone sets aside a job that cannot be read now, so that it holds up no others. It returns the error
// unless the job is only on its way from remote storage.
func (a *Actor) postpone(c *kit.Context, offset protocol.Offset, err error) error {
	pause := readRetry
	if _, isRemote := errors.AsType[*partitionlog.NotCachedError](err); isRemote {
		pause, err = remoteRetry, nil
	}
	a.jobs.Postpone(offset, a.deadlineAfter(c, pause))
	return err
}

func appendOffset(ranges []window.Range, offset protocol.Offset, deliveries int16) []window.Range {
	if n := len(ranges); n > 0 && ranges[n-1].Last+1 == offset && ranges[n-1].Deliveries == deliveries {
		ranges[n-1].Last = offset
		return ranges
	}
	return append(ranges, window.Range{First: offset, Last: offset, Deliveries: deliveries})
}

// batchCache keeps the batches from which jobs were last delivered. Without it, a batch of a thousand jobs
// would be read and decompressed for each response that has one of them.
type batchCache struct {
	recent []*batch.Selector // the most recently used one is last
	bytes  int
}

// maxCachedBatches keeps the search short if batches are small, when they are cheap to read anyway.
const maxCachedBatches = 256

// appendJobs appends a batch with the first n of some jobs, which are ascending by offset. n is at least 1.
func (b *batchCache) appendJobs(
	to []byte, view *partitionlog.View, taken []queue.Job, maxBytes int,
) (_ []byte, n int, err error) {
	source, err := b.get(view, taken[0].Offset)
	if err != nil {
		return to, 0, err
	}
	offsets := []protocol.Offset{taken[0].Offset}
	for len(offsets) < len(taken) && source.Covers(taken[len(offsets)].Offset) {
		offsets = append(offsets, taken[len(offsets)].Offset)
	}
	return source.Append(to, offsets, maxBytes)
}

func (b *batchCache) get(view *partitionlog.View, offset protocol.Offset) (*batch.Selector, error) {
	for i, source := range slices.Backward(b.recent) {
		if source.Covers(offset) {
			b.recent = append(slices.Delete(b.recent, i, i+1), source)
			return source, nil
		}
	}
	stored, err := view.ReadBatch(offset)
	if err != nil || stored == nil {
		return nil, cmp.Or(err, errNoProgress)
	}
	source, err := batch.NewSelector(stored, maxCachedBytes)
	if err != nil {
		return nil, err
	}
	b.recent, b.bytes = append(b.recent, source), b.bytes+source.Bytes()
	for len(b.recent) > 1 && (b.bytes > maxCachedBytes || len(b.recent) > maxCachedBatches) {
		b.bytes -= b.recent[0].Bytes()
		b.recent = slices.Delete(b.recent, 0, 1)
	}
	return source, nil
}
