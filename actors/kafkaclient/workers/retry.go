package workers

import (
	"container/heap"
	"errors"
	"fmt"
	"math"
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
	// byBackoff stands for the pause that the options give.
	byBackoff time.Duration = -1
)

var (
	errRetried    = errors.New("the worker has asked for a retry")
	errCrashed    = errors.New("the worker has panicked or stopped")
	errTimedOut   = errors.New("the worker has not responded within JobTimeout")
	errRejected   = errors.New("the worker has rejected the job")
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
	// resumed says that the next attempt belongs to the current delivery, so it needs a worker and no release.
	resumed bool
	// interruptible says that the record may get an extra attempt when an outage ends. See recovery.go.
	interruptible bool
	index         int // in pauseHeap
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
	byEnd    pauseHeap
	byRecord map[recordID]*pause
	timer    kit.Timer
	timerEnd time.Time
	// Only resumed and interruptible pauses keep the content of their records. Each kind has its own limit,
	// because a job is given up if the first kind has no room.
	resumedBytes, interruptibleBytes int
}

// count adds the content of a paused record to its sum if sign is 1, and subtracts it if sign is -1.
func (p *pauses) count(of *pause, sign int) {
	switch {
	case of.resumed:
		p.resumedBytes += sign * of.record.size
	case of.interruptible:
		p.interruptibleBytes += sign * of.record.size
	}
}

// onFailed reports a failed delivery, and begins the pause before the next one.
func (m *member) onFailed(c *kit.Context, record *acquired, f failure) {
	now, last := c.Now(), m.isLastDelivery(record)
	if m.rules.assumed {
		f.cause = fmt.Errorf("%w; the delivery limit is unknown, so any delivery may be the last", f.cause)
	}
	m.noteFailure(record.partitionID, record.job.Partition, f.cause, now)
	if earlier := m.pauses.byRecord[record.recordID]; earlier != nil && record.lost == nil {
		m.removePause(earlier) // It belongs to a lock that was lost.
	}
	m.recovery.onFailed(now)
	mayPause := record.lost == nil && !m.draining
	// The member chooses the pause, and can give the record to a worker again without a new delivery.
	mayRepeat := mayPause && f.pause == byBackoff && f.kind != kafkaclient.RequestFailed && m.rules.renewals
	interrupted := record.interrupted
	record.interrupted = nil
	var repeat *pause
	switch {
	case mayRepeat && interrupted != nil:
		repeat = &pause{record: record, end: interrupted.end, resumed: interrupted.resumed || last}
	case mayRepeat && last:
		repeat = m.pauseIfEarly(record, now)
	}
	if f.kind != kafkaclient.Retried || !last || repeat != nil {
		m.report(f.kind, record, f.cause)
	}
	switch {
	case repeat != nil:
		m.addPause(repeat)
	case last && record.lost == nil:
		m.giveUp(record, fmt.Errorf("the last delivery has failed: %w", f.cause))
		m.onFinished(record, release)
	case mayPause:
		end := m.endOfPause(record, f.pause, now)
		interruptible := mayRepeat && end.Sub(now) > longPause && m.pauses.interruptibleBytes < maxQueuedBytes
		m.addPause(&pause{record: record, end: end, interruptible: interruptible})
	default:
		m.onFinished(record, release)
	}
}

// pauseIfEarly returns the pause before another attempt at a last delivery that may have come early, or nil.
// A member that stops releases its paused records, and others get them at once. Without that attempt, a stop
// during an outage would give up all of them.
//
// A delivery cannot have had all its pauses if its record is younger than RetryPeriod. It may have lost one
// if its partition has come to this member within that time.
func (m *member) pauseIfEarly(record *acquired, now time.Time) *pause {
	since := m.started
	if state := m.assigned[record.partitionID]; state != nil {
		since = state.since
	}
	if sent := record.job.Record.Timestamp; sent.After(since) && !sent.After(now) {
		since = sent
	}
	// The margin is for members that start at about the same time, and for clocks that differ.
	if now.Sub(since).Abs() >= m.options.RetryPeriod/10*9 || m.pauses.resumedBytes >= maxQueuedBytes {
		return nil
	}
	end := since.Add(m.options.RetryPeriod)
	return &pause{record: record, end: end, resumed: true, interruptible: end.Sub(now) > longPause}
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
	if m.pauses.count(p, 1); !p.resumed && !p.interruptible {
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
	if !m.rules.renewals || m.pauses.resumedBytes >= maxQueuedBytes {
		m.removePause(p)
		return false
	}
	m.pauses.count(p, -1)
	p.record, p.resumed = record, true
	m.pauses.count(p, 1)
	return true
}

func (m *member) removePause(p *pause) {
	heap.Remove(&m.pauses.byEnd, p.index)
	delete(m.pauses.byRecord, p.record.recordID)
	m.troubles[p.record.partitionID].paused--
	m.pauses.count(p, -1)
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
		switch {
		case p.record.lost != nil:
		case p.resumed:
			m.pool.enqueue(p.record)
		default:
			m.onFinished(p.record, release)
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
