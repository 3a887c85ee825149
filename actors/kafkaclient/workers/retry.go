package workers

import (
	"container/heap"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
)

const (
	// defaultRetryPeriod makes the last of the default pauses alone longer than five minutes.
	defaultRetryPeriod = 6 * time.Minute
	// maxPaused is the number of paused records from which no more are fetched.
	maxPaused = 100_000
	// maxKeptBytes bounds the content of paused records. Further records use up their deliveries. As much
	// again is reserved for last deliveries and for records that have lost a lock.
	maxKeptBytes = 16 << 20
	// byBackoff stands for the pause that the options give.
	byBackoff time.Duration = -1
)

var (
	errRetried    = errors.New("the worker has asked for a retry")
	errStopped    = errors.New("the worker has stopped")
	errTimedOut   = errors.New("the worker has not responded within JobTimeout")
	errRejected   = errors.New("the worker has rejected the job")
	errDeferred   = errors.New("a last delivery waits, because other jobs fail")
	errUnfinished = errors.New("the member has stopped during the last delivery")
)

// failure is why a delivery has failed, and how long the next one waits.
type failure struct {
	kind  kafkaclient.EventKind
	cause error
	pause time.Duration
}

// backoff returns the pause after a delivery that is not the last one. The times from the first delivery to
// the others grow by a constant factor, from RetryDelay to RetryPeriod. A pause depends only on the number of
// the delivery, so the members of a group need not know of each other's attempts.
func (o *Options) backoff(delivery, limit int) time.Duration {
	first := o.RetryDelay
	if first == 0 {
		first = time.Second
		for n := limit; n < defaultDeliveries; n++ {
			first *= 3 // With few deliveries, the second one has to outlast more.
		}
		first = min(first, o.RetryPeriod)
	}
	switch {
	case o.RetryPeriod < 0:
		return 0
	case limit <= 2:
		return max(o.RetryPeriod, first)
	case delivery <= 1 || o.RetryPeriod <= first:
		return first
	}
	factor := math.Pow(float64(o.RetryPeriod)/float64(first), 1/float64(limit-2))
	return max(first, time.Duration(float64(first)*math.Pow(factor, float64(delivery-2))*(factor-1)))
}

// pause is the wait of a record for its next attempt. The member keeps the lock meanwhile, because a broker
// delivers a released record again at once.
type pause struct {
	record *acquired
	end    time.Time
	// repeats says that the next attempt belongs to the current delivery, so it needs a worker and no release.
	repeats bool
	// keepsContent holds if the pause repeats, or would if an outage began.
	keepsContent bool
	chosen       bool // by Job.RetryAfter
	deferred     bool // by deferLastAttempt
	index        int  // in pauseHeap
}

// pauseHeap implements heap.Interface, with the pause that ends first on top.
type pauseHeap []*pause

func (h pauseHeap) Len() int           { return len(h) }
func (h pauseHeap) Less(i, j int) bool { return h[i].end.Before(h[j].end) }

func (h pauseHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *pauseHeap) Push(p any) {
	p.(*pause).index = len(*h)
	*h = append(*h, p.(*pause))
}

func (h *pauseHeap) Pop() any {
	last := len(*h) - 1
	p := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return p
}

// pauses has the records that wait for their next attempt.
type pauses struct {
	byEnd       pauseHeap
	byRecord    map[recordID]*pause
	timer       kit.Timer
	timerEnd    time.Time
	keptBytes   int
	hasDeferred bool // a pause was deferred since the last success
	hasChosen   bool // a worker has responded with Job.RetryAfter at some time
}

// onFailed reports a failed attempt, and begins the pause before the next one.
func (m *member) onFailed(c *kit.Context, record *acquired, f failure) {
	now, last := c.Now(), m.isLastDelivery(record)
	if m.rules.assumed {
		f.cause = fmt.Errorf("%w; the delivery limit is unknown, so any delivery may be the last", f.cause)
	}
	m.noteFailure(record.partitionID, record.job.Partition, f.cause, now)
	m.outage.onFailed(record)
	var next *pause
	if record.lost == nil {
		if earlier := m.pauses.byRecord[record.recordID]; earlier != nil {
			m.removePause(earlier) // It belongs to a lock that was lost.
		}
		next = m.pauseAfter(record, f, now)
	}
	if f.kind != kafkaclient.Retried || !last || next != nil {
		m.report(f.kind, record, f.cause)
	}
	if next != nil {
		m.addPause(next)
		return
	}
	if last && record.lost == nil {
		m.giveUp(record, fmt.Errorf("the last delivery has failed: %w", f.cause))
	}
	m.onFinished(record, release)
}

// pauseAfter returns the pause that follows a failure, or nil if the record is released at once.
func (m *member) pauseAfter(record *acquired, f failure, now time.Time) *pause {
	if m.draining || f.pause == byBackoff && (m.hasBrokerBackoff(record) || m.holdsUpOthers(record)) {
		return nil
	}
	p, last := &pause{record: record, end: m.endOfPause(record, f.pause, now)}, m.isLastDelivery(record)
	if f.pause != byBackoff {
		p.chosen, m.pauses.hasChosen = true, true
	}
	// Repeating needs a pause that the member chooses, a decoded record, and a lock that can be renewed.
	byMember := !p.chosen && m.options.RetryPeriod > 0
	if byMember && f.kind != kafkaclient.RequestFailed && m.rules.renewals {
		m.detectOutage(record, now)
		hasRoom := m.pauses.keptBytes < maxKeptBytes || last && m.pauses.keptBytes < 2*maxKeptBytes
		switch until := m.repeatsUntil(record, now); {
		case !m.mayRepeat():
		case until.IsZero():
			p.keepsContent = hasRoom && slices.Contains(m.outage.failed, record.recordID)
		case !now.Before(until): // The record has had its RetryPeriod.
			p.end = now.Add(m.options.shortestPause())
		case hasRoom:
			p.repeats, p.keepsContent = true, true
			p.end = earliest(now.Add(m.options.repeatPause(now.Sub(record.since))), until)
		}
	}
	if last && !p.repeats {
		return nil
	}
	return p
}

func (m *member) endOfPause(record *acquired, pause time.Duration, now time.Time) time.Time {
	if pause == byBackoff {
		pause = m.options.backoff(record.job.Delivery, m.rules.deliveries)
	}
	if !m.rules.renewals {
		pause = min(pause, record.since.Add(record.session.lockTime*5/6).Sub(now))
	}
	return now.Add(pause)
}

func (m *member) addPause(p *pause) {
	heap.Push(&m.pauses.byEnd, p)
	m.pauses.byRecord[p.record.recordID] = p
	m.troubles[p.record.partitionID].paused++
	if p.keepsContent {
		m.pauses.keptBytes += p.record.size
	} else {
		p.record.job.Record = pull.Record{}
	}
}

// resumePause reports whether a record that was just acquired goes on with a pause whose lock was lost.
// Otherwise a broken connection would bring the last delivery forward into the outage.
func (m *member) resumePause(record *acquired) bool {
	if len(m.pauses.byRecord) == 0 {
		return false
	}
	p := m.pauses.byRecord[record.recordID]
	if p == nil {
		return false
	}
	if m.removePause(p); !m.rules.renewals || m.pauses.keptBytes >= 2*maxKeptBytes {
		return false
	}
	m.addPause(&pause{
		record: record, end: p.end, chosen: p.chosen, deferred: p.deferred, repeats: true, keepsContent: true,
	})
	return true
}

func (m *member) removePause(p *pause) {
	heap.Remove(&m.pauses.byEnd, p.index)
	delete(m.pauses.byRecord, p.record.recordID)
	m.troubles[p.record.partitionID].paused--
	if p.keepsContent {
		m.pauses.keptBytes -= p.record.size
	}
}

// endPauses ends the pauses that are over, or all during a drain, and sets the timer for the next one.
func (m *member) endPauses(c *kit.Context) {
	for len(m.pauses.byEnd) > 0 {
		p, now := m.pauses.byEnd[0], c.Now()
		if p.end.After(now) && !m.draining {
			m.pauses.wakeAt(c, p.end)
			return
		}
		m.removePause(p)
		m.pool.active = now
		switch record := p.record; {
		case record.lost != nil:
		case !p.repeats || m.draining && !m.isLastDelivery(record):
			m.onFinished(record, release)
		case m.holdsUpOthers(record):
			m.pool.enqueue(record)
		case !m.outage.active() && !record.repeated && record.job.Delivery == 1 && !m.isLastDelivery(record):
			// A job has succeeded during the first pause, so this record was only one of a run of failures.
			m.addPause(&pause{record: record, end: m.endOfPause(record, byBackoff, record.since)})
		default:
			record.repeated = true
			m.pool.enqueue(record)
		}
	}
}

// warnOfPauses logs the records whose pauses a drain is about to end.
func (m *member) warnOfPauses(c *kit.Context) {
	if len(m.pauses.byEnd) == 0 {
		return
	}
	last := 0
	for _, p := range m.pauses.byEnd {
		if p.record.job.Delivery+1 >= m.rules.deliveries {
			last++
		}
	}
	c.Log().Warn().Int("jobs", len(m.pauses.byEnd)).Int("before_last_attempt", last).
		Msg("the member stops, so the jobs that wait for a retry get it early")
}

// endEarly makes the pauses that match end in this turn.
func (p *pauses) endEarly(matches func(*pause) bool) {
	for _, one := range p.byEnd {
		if matches(one) {
			one.end = time.Time{}
		}
	}
	heap.Init(&p.byEnd)
}

func (p *pauses) wakeAt(c *kit.Context, end time.Time) {
	if end.Equal(p.timerEnd) {
		return
	}
	if p.timer != nil {
		p.timer.Stop()
	}
	// Each turn ends with endPauses, so the message has nothing to do.
	p.timer, p.timerEnd = c.After(end.Sub(c.Now()), kafkaclient.Continuation(func(*kit.Context) {})), end
}
