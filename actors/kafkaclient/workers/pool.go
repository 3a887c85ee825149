package workers

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// prefetchTime is how much work the member acquires in advance. Slower jobs are not prefetched.
	prefetchTime = 100 * time.Millisecond
	// maxQueuedBytes is the size of the waiting records from which no more are fetched.
	maxQueuedBytes = 16 << 20
	// maxBlocked bounds the workers that were replaced after a timeout and have not returned. Beyond it, a
	// worker is replaced only when it has stopped.
	maxBlocked = 100
)

// pool supervises the workers, and gives each one record at a time from a common queue.
type pool struct {
	options *Options
	// Each record that was enqueued and is not lost goes to one of these two.
	finished func(*acquired, ackType)
	failed   func(*kit.Context, *acquired, failure)

	workers     []*worker
	idle        []*worker
	spawned     int
	blocked     int
	queue       []*acquired
	queuedBytes int
	jobTime     time.Duration // a moving average
	active      time.Time     // when a job last began or ended
	aborted     bool
}

// worker is one of the Count places in the pool. It outlives restarts of its actor.
type worker struct {
	actor    kit.Address // zero during a backoff
	attempt  *attempt    // nil without a job
	starting bool        // the actor is not known to have received a job
	crash    error       // the panic of the actor, if any
	restarts kit.Restarts
}

func (p *pool) start(c *kit.Context) {
	for range p.options.Count {
		w := &worker{restarts: kit.Restarts{
			Limit: kit.NoLimit, Within: time.Minute, Min: 20 * time.Millisecond, Max: 3 * time.Second,
		}}
		p.workers = append(p.workers, w)
		p.spawn(c, w)
	}
}

func (p *pool) spawn(c *kit.Context, w *worker) {
	if p.aborted {
		return
	}
	spec := p.options.Worker()
	spec.Log = c.Log()
	p.spawned++
	w.actor = c.Spawn("worker-"+strconv.Itoa(p.spawned), spec)
	w.starting, w.crash = true, nil
	p.idle = append(p.idle, w)
}

func (p *pool) enqueue(record *acquired) {
	if p.aborted {
		p.finished(record, release)
		return
	}
	p.queue = append(p.queue, record)
	p.queuedBytes += record.size
}

// releaseQueued releases the waiting records that match.
func (p *pool) releaseQueued(matches func(*acquired) bool) {
	p.queue = slices.DeleteFunc(p.queue, func(record *acquired) bool {
		if !matches(record) {
			return false
		}
		p.queuedBytes -= record.size
		p.finished(record, release)
		return true
	})
}

func (p *pool) dispatch(c *kit.Context) {
	for len(p.queue) > 0 && len(p.idle) > 0 {
		record, w := p.queue[0], p.idle[0]
		p.queue[0], p.queue = nil, p.queue[1:]
		if p.queuedBytes -= record.size; record.lost != nil {
			continue
		}
		p.idle, p.active = p.idle[1:], c.Now()
		w.attempt = &attempt{worker: w, record: record, started: p.active}
		job := record.job
		job.attempt = w.attempt
		w.actor.Tell(job)
	}
}

// demand returns how many more records the pool wants. Nothing is prefetched for a worker whose current job
// is slow.
func (p *pool) demand(now time.Time) int {
	if p.queuedBytes >= maxQueuedBytes {
		return 0
	}
	each := int(prefetchTime / max(p.jobTime, 10*time.Microsecond))
	prefetch := each * len(p.idle)
	for i := 0; i < len(p.workers) && each > 0 && prefetch < p.options.MaxPrefetch; i++ {
		if a := p.workers[i].attempt; a != nil && now.Sub(a.started) < prefetchTime {
			prefetch += each
		}
	}
	return len(p.idle) + min(prefetch, max(p.options.MaxPrefetch, 0)) - len(p.queue)
}

func (p *pool) busy() bool {
	return slices.ContainsFunc(p.workers, func(w *worker) bool { return w.attempt != nil })
}

func (p *pool) onOutcome(c *kit.Context, m Outcome) {
	if m.attempt == nil || m.attempt.worker.attempt != m.attempt {
		c.Log().Warn().Msg("ignoring the response to a job that has ended already")
		return
	}
	w := m.attempt.worker
	if record := p.endAttempt(c, w); m.ack == release {
		p.failed(c, record, failure{kafkaclient.Retried, errRetried, m.pause})
	} else {
		record.rejection = m.rejection
		p.finished(record, m.ack)
	}
	w.restarts.Healthy()
	p.idle = append(p.idle, w)
}

func (p *pool) endAttempt(c *kit.Context, w *worker) *acquired {
	record := w.attempt.record
	p.active = c.Now()
	p.jobTime += (min(p.active.Sub(w.attempt.started).Abs(), 10*prefetchTime) - p.jobTime) / 8
	w.attempt = nil
	return record
}

// takeBack ends the job of a worker that will not respond.
func (p *pool) takeBack(c *kit.Context, w *worker, kind kafkaclient.EventKind, cause error) {
	if record := w.attempt.record; p.options.MarksReceived && !w.attempt.received.Load() {
		w.attempt = nil
		p.enqueue(record)
		return
	}
	p.failed(c, p.endAttempt(c, w), failure{kind, cause, byBackoff})
}

func (p *pool) onChildFailed(m kit.ChildFailed) {
	if at := slices.IndexFunc(p.workers, func(w *worker) bool { return w.actor == m.Who }); at >= 0 {
		p.workers[at].crash = fmt.Errorf("the worker has panicked: %v", m.Reason)
	}
}

func (p *pool) onTerminated(c *kit.Context, who kit.Address) {
	at := slices.IndexFunc(p.workers, func(w *worker) bool { return w.actor == who })
	if at < 0 {
		p.blocked--
		return
	}
	w := p.workers[at]
	if w.attempt != nil {
		p.takeBack(c, w, kafkaclient.Crashed, cmp.Or(w.crash, errStopped))
	}
	p.idle = slices.DeleteFunc(p.idle, func(other *worker) bool { return other == w })
	p.replace(c, w)
}

func (p *pool) replace(c *kit.Context, w *worker) {
	w.actor = kit.Address{}
	wait, _ := w.restarts.Failed(c.Now()) // there is no limit
	c.After(wait, kafkaclient.Continuation(func(c *kit.Context) { p.spawn(c, w) }))
}

// expireJobs replaces the workers whose jobs have timed out. It does not wait for them to stop, because the
// deliveries of one record that blocks its workers could then halt the whole pool. A new worker has
// JobTimeout to start, and as much again for its first job.
func (p *pool) expireJobs(c *kit.Context) {
	for _, w := range p.workers {
		if w.starting && w.attempt != nil && w.attempt.received.Load() {
			w.starting, w.attempt.started = false, c.Now()
		}
		if w.attempt == nil || c.Now().Sub(w.attempt.started) < p.options.JobTimeout {
			continue
		}
		c.Stop(w.actor)
		p.takeBack(c, w, kafkaclient.TimedOut, errTimedOut)
		if p.blocked < maxBlocked {
			p.blocked++
			p.replace(c, w)
		}
	}
}

// abort stops the workers, releases all unfinished records, and returns their number.
func (p *pool) abort(c *kit.Context) int {
	unfinished := p.queue
	p.aborted, p.queue, p.queuedBytes, p.idle = true, nil, 0, nil
	for _, w := range p.workers {
		if c.Stop(w.actor); w.attempt != nil {
			unfinished, w.attempt = append(unfinished, w.attempt.record), nil
		}
	}
	for _, record := range unfinished {
		p.finished(record, release)
	}
	return len(unfinished)
}
