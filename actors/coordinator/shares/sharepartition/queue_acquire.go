package sharepartition

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// firstAllowance is how many jobs a session gets at once until it has shown its pace.
	firstAllowance = 8
	// remoteRetry is how long jobs are passed over while their batch comes from remote storage.
	remoteRetry = 50 * time.Millisecond
)

// acquireJobs acquires ready jobs of a queue. The reply has batches with exactly those records.
func (a *Actor) acquireJobs(c *kit.Context, m *Acquire) Acquired {
	j, settings := a.jobs, a.settings()
	w := cmp.Or(j.workers[m.Session], worker{allowance: firstAllowance})
	if j.workers[m.Session] = w; a.available() == 0 {
		return Acquired{}
	}
	aloneFrom := int16(math.MaxInt16)
	if settings.Deliveries > 2 {
		aloneFrom = settings.Deliveries - 1
	}
	most := min(m.MaxRecords, settings.Records-a.window.InFlight(), j.fairShare(settings.Records), w.allowance)
	taken := j.Take(most, aloneFrom)
	reply, until := Acquired{Lock: settings.Lock}, a.deadlineAfter(c, settings.Lock)
	var data []byte
	var failed error
	for len(taken) > 0 && (data == nil || len(data) < m.MaxBytes) {
		grown, n, err := j.contents.appendJobs(data, a.replica.View(), taken, m.MaxBytes)
		if err != nil {
			failed = cmp.Or(failed, a.delay(c, taken[0].Offset, err))
			taken = taken[1:]
			continue
		}
		if data != nil && len(grown) > m.MaxBytes {
			break
		}
		for _, one := range taken[:n] {
			j.contents.delivered(one.Offset)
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
	j.workers[m.Session] = w.served(window.Count(reply.Ranges), until, settings.Lock)
	a.options.Metrics.delivered(reply.Ranges)
	reply.Jobs = data
	return reply
}

// worker is a session that has recently asked for jobs.
type worker struct {
	allowance int   // the most jobs in its next response
	until     int64 // the lock deadline of its last response
}

// served doubles the allowance of a worker that has come back soon. So the first worker of a group does not
// take the jobs of those that are about to join, and a slow one gets no more than it can finish in time.
func (w worker) served(jobs int, until int64, lock time.Duration) worker {
	if w.until != 0 && until-w.until < lock.Milliseconds()/8 {
		w.allowance = max(w.allowance, 2*jobs)
	}
	return worker{w.allowance, until}
}

// fairShare returns how many jobs one response may have. Clients ask for hundreds, so the first few workers
// would otherwise hold all ready jobs or all locks, while the others idle. It counts with half of the locks,
// since a client may fetch the next response while it works on one.
func (j *jobs) fairShare(locks int) int {
	return (min(j.Counts().Ready, (locks+1)/2) + len(j.workers) - 1) / len(j.workers)
}

// delay sets aside a job that cannot be read now, so that it holds up no others. It returns the error
// unless the job is only on its way from remote storage.
func (a *Actor) delay(c *kit.Context, offset protocol.Offset, err error) error {
	pause := readRetry
	if _, isRemote := errors.AsType[*partitionlog.NotCachedError](err); isRemote {
		pause, err = remoteRetry, nil
	} else {
		a.jobs.unreadable = fmt.Errorf("offset %d cannot be read: %w", offset, err)
	}
	a.jobs.Delay(offset, a.deadlineAfter(c, pause))
	return err
}

func appendOffset(ranges []window.Range, offset protocol.Offset, deliveries int16) []window.Range {
	if n := len(ranges); n > 0 && ranges[n-1].Last+1 == offset && ranges[n-1].Deliveries == deliveries {
		ranges[n-1].Last = offset
		return ranges
	}
	return append(ranges, window.Range{First: offset, Last: offset, Deliveries: deliveries})
}
