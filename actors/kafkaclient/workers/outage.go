package workers

import (
	"cmp"
	"container/heap"
	"slices"
	"time"
)

const (
	// outageRecords is the number of different records whose failures, without a success, are an outage.
	outageRecords = 10
	// repeatsPerPeriod divides RetryPeriod into the longest pause between two attempts of one delivery.
	repeatsPerPeriod = 12
)

// outage tells failures that hit every job from those of single records.
type outage struct {
	failed      []recordID // since the last success, up to outageRecords
	unfinished  []recordID // like failed, but also those that the member does not repeat
	since, last time.Time  // the first failure of those records, and the latest one of any record
	succeeded   bool       // the member has finished a job at some time
}

func (o *outage) active() bool { return len(o.failed) == outageRecords }

// allJobsFail reports an outage whatever the pauses after its failures are.
func (o *outage) allJobsFail() bool { return len(o.unfinished) == outageRecords }

func (o *outage) onSucceeded() { o.failed, o.unfinished, o.succeeded = nil, nil, true }

func (o *outage) onFailed(record *acquired) {
	if o.counts(record, o.unfinished) {
		o.unfinished = append(o.unfinished, record.recordID)
	}
}

// counts reports whether a failed record is added to those that are counted. A record that is tried again is
// not, because poison records remain when the healthy ones are done. It is at a member without any success,
// which may have taken over from another during an outage.
func (o *outage) counts(record *acquired, counted []recordID) bool {
	isPoison := o.succeeded && (record.repeated || record.job.Delivery > 1)
	return len(counted) < outageRecords && !isPoison && !slices.Contains(counted, record.recordID)
}

// detectOutage counts a failure, and shortens the pauses of the counted records when an outage begins.
func (m *member) detectOutage(record *acquired, now time.Time) {
	o := &m.outage
	if len(o.failed) == 0 || now.Sub(o.last) > m.options.RetryPeriod {
		o.failed, o.since = nil, now
	}
	o.last = now
	if !o.counts(record, o.failed) {
		return
	}
	if o.failed = append(o.failed, record.recordID); !o.active() {
		return
	}
	for _, id := range o.failed {
		if p := m.pauses.byRecord[id]; p != nil && p.keepsContent && m.mayRepeat() {
			p.repeats, p.end = true, earliest(p.end, now.Add(m.options.shortestPause()))
			heap.Fix(&m.pauses.byEnd, p.index)
		}
	}
}

// repeatsUntil returns the time until which a failed record is tried again within its delivery. It is zero if
// the deliveries go on as usual.
//
// Members do not know of each other's attempts. So the RetryPeriod of a later delivery counts from the start
// of the outage or from the record's timestamp, and does not begin again with each delivery.
//
// Without an outage, only a last delivery that has come early is repeated.
func (m *member) repeatsUntil(record *acquired, now time.Time) time.Time {
	switch period := m.options.RetryPeriod; {
	case m.outage.active() && record.job.Delivery == 1:
		return record.since.Add(period)
	case m.outage.active():
		return record.sentOr(m.outage.since, now).Add(period)
	}
	return m.lastAttemptDue(record, now)
}

// lastAttemptDue returns the regular time of a last delivery that a stop or a lost lock may have brought
// forward: its record, or the assignment of its partition, is younger than RetryPeriod. Otherwise it is zero.
func (m *member) lastAttemptDue(record *acquired, now time.Time) time.Time {
	if !m.isLastDelivery(record) {
		return time.Time{}
	}
	since, period := m.started, m.options.RetryPeriod
	if state := m.assigned[record.partitionID]; state != nil {
		since = state.since
	}
	// The margin is for members that start at about the same time, and for clocks that differ.
	if since = record.sentOr(since, now); now.Sub(since).Abs() >= period/10*9 {
		return time.Time{}
	}
	return since.Add(period)
}

// sentOr returns the timestamp of the record if that is between since and now, and otherwise since.
func (a *acquired) sentOr(since, now time.Time) time.Time {
	if sent := a.job.Record.Timestamp; sent.After(since) && !sent.After(now) {
		return sent
	}
	return since
}

// deferLastAttempt reports whether a record that was just acquired waits for its job. A last delivery that
// has come early and cannot be repeated is not spent while jobs fail: it waits until it is due, or until
// a job succeeds. In a program that chooses its pauses, a last delivery may be meant to come early.
func (m *member) deferLastAttempt(record *acquired, now time.Time) bool {
	if len(m.outage.failed) == 0 || m.mayRepeat() || m.pauses.hasChosen || m.holdsUpOthers(record) ||
		m.hasBrokerBackoff(record) {
		return false
	}
	due := m.lastAttemptDue(record, now)
	if due.IsZero() || m.pauses.keptBytes >= 2*maxKeptBytes {
		return false
	}
	if m.troubles[record.partitionID] == nil {
		m.noteFailure(record.partitionID, record.job.Partition, errDeferred, now)
	}
	m.addPause(&pause{record: record, end: due, repeats: true, keepsContent: true, deferred: true})
	m.pauses.hasDeferred = true
	return true
}

func (m *member) endDeferrals() {
	if m.pauses.hasDeferred {
		m.pauses.hasDeferred = false
		m.pauses.endEarly(func(p *pause) bool { return p.deferred })
	}
}

// repeatPause returns the pause before the next attempt of a delivery that has lasted for age.
func (o *Options) repeatPause(age time.Duration) time.Duration {
	return max(min(age, o.RetryPeriod/repeatsPerPeriod), o.shortestPause())
}

func (o *Options) shortestPause() time.Duration {
	return cmp.Or(o.RetryDelay, min(time.Second, o.RetryPeriod))
}

func earliest(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
