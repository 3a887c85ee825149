package consumer

import (
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// checkInterval is how often the claims are checked for stalls, and how old the end of a log may get.
	checkInterval = 5 * time.Second
	// quietTime is how long a child without work has to run before its partition counts as recovered.
	quietTime = 10 * time.Second
	// reportInterval is the least time between two events about the fetches or commits of a partition.
	reportInterval = 10 * time.Second
	// longestBatch is how long a child counts as busy with a batch, unless HandoverTimeout allows it more.
	longestBatch = 10 * time.Minute
)

// stage is a step on the way of a record. Each stage fails and recovers by itself.
type stage int8

const (
	fetchStage stage = iota
	deliveryStage
	commitStage
	stages
)

// problem is the current failure of a stage.
type problem struct {
	err      error     // nil if the stage works
	since    time.Time // when the failures began, or the stage last advanced in spite of them
	reported time.Time
	failed   time.Time // the latest failure that was more than a missing response
}

// progress is what the member knows about the work on a partition.
type progress struct {
	finished int64 // the offset after the last finished record
	end      int64
	endSeen  time.Time
	since    time.Time // when finished last moved, or end last moved away from it
	started  time.Time // when the child began to run; zero after a failure
	retries  *retries
	givenUp  int64
	busyTime time.Duration // how long a batch may take before Await fails; 0 with BatchTimeout or Retry
	problems [stages]problem
	stalled  bool // and reported as such
	removed  bool // the member no longer has the claim
}

func (p *progress) hasWork() bool { return p.finished != noOffset && p.end > p.finished }

func (p *progress) setEnd(end int64, now time.Time) {
	if !p.hasWork() {
		p.since = now
	}
	p.end, p.endSeen = end, now
}

func (p *progress) err() error {
	return errors.Join(p.problems[fetchStage].err, p.problems[deliveryStage].err, p.problems[commitStage].err)
}

// noteFailure records that a stage has been failing for at least waited.
func (one *claim) noteFailure(c *kit.Context, at stage, err error, waited time.Duration) {
	one.problems[at].failed = c.Now()
	one.noteProblem(c, at, err, waited)
}

// noteProblem records that a stage has not advanced for at least waited.
func (one *claim) noteProblem(c *kit.Context, at stage, err error, waited time.Duration) {
	p := &one.problems[at]
	if p.err == nil {
		p.since = c.Now().Add(-waited)
	}
	p.err = err
	one.updateStall(c)
}

// noteRequestFailure records and reports a failure of a request that the member repeats.
func (one *claim) noteRequestFailure(c *kit.Context, at stage, offset int64, err error) {
	if p := &one.problems[at]; p.err == nil || c.Now().Sub(p.reported).Abs() >= reportInterval {
		p.reported = c.Now()
		one.report(c, kafkaclient.RequestFailed, offset, err)
	}
	one.noteFailure(c, at, err, 0)
}

// noteSuccess ends the failure of a stage, if there is one.
func (one *claim) noteSuccess(c *kit.Context, at stage) {
	if one.problems[at].err == nil {
		return
	}
	one.problems[at] = problem{}
	if one.updateStall(c); one.err() == nil {
		one.report(c, kafkaclient.Recovered, one.finished, nil)
	}
}

func (one *claim) report(c *kit.Context, kind kafkaclient.EventKind, offset int64, err error) {
	c.Parent().Tell(kafkaclient.MemberEvent{Kind: kind, Partition: one.Partition, Offset: offset, Err: err})
}

// updateStall tells the parent the current cause of a stall, or that the stall is over.
func (one *claim) updateStall(c *kit.Context) {
	var cause error
	waiting := true
	for at, p := range one.problems {
		if p.err != nil && !one.removed && c.Now().Sub(p.since) >= kafkaclient.StallTime {
			cause, waiting = one.err(), waiting && stage(at) == deliveryStage && one.mayBeBusy(c.Now())
		}
	}
	if cause != nil && one.finished != noOffset {
		cause = fmt.Errorf("at offset %d: %w", one.finished, cause)
	}
	if cause != nil || one.stalled {
		c.Parent().Tell(kafkaclient.Stalled{Partition: one.Partition, Err: cause, Waiting: waiting})
	}
	one.stalled = cause != nil
}

// mayBeBusy reports whether a long batch explains a stall of the deliveries. It may follow a short series of
// failures.
func (p *progress) mayBeBusy(now time.Time) bool {
	d := &p.problems[deliveryStage]
	return d.failed.Sub(d.since) < kafkaclient.StallTime/2 && now.Sub(d.since) < p.busyTime
}

// remove ends the stall of a partition that the member gives up.
func (one *claim) remove(c *kit.Context) {
	one.removed = true
	one.updateStall(c)
}

// advance records that the records before an offset are finished.
func (one *claim) advance(c *kit.Context, offset int64, rest *retries) {
	one.finished, one.since, one.retries = offset, c.Now(), rest
	if p := &one.problems[deliveryStage]; p.err != nil && rest.failing() {
		p.since = one.since
		one.updateStall(c)
		return
	}
	one.noteSuccess(c, deliveryStage)
}

func (m *member) onFailed(c *kit.Context, f failed) {
	one := f.claim
	one.retries, one.started = f.retries, time.Time{}
	c.Parent().Tell(f.event)
	if one.busyTime = 0; m.options.BatchTimeout == 0 && f.event.Kind != kafkaclient.Retried {
		one.busyTime = max(longestBatch, m.options.HandoverTimeout)
	}
	if f.event.Kind == kafkaclient.Unanswered {
		one.noteProblem(c, deliveryStage, f.event.Err, f.waited)
		return
	}
	one.noteFailure(c, deliveryStage, f.event.Err, f.waited)
	if f.event.Kind == kafkaclient.TimedOut {
		m.abandonAfter(c, one, stopTime)
	}
	m.checkMembership(c, f.event.Err)
}

func (m *member) onDeadLettered(c *kit.Context, d deadLettered) {
	d.claim.givenUp++
	c.Parent().Tell(d.event)
}

// checkProgress finds the stalls and recoveries that no message announces, and looks up the ends of the logs
// that no fetch reports.
func (m *member) checkProgress(c *kit.Context) {
	now := c.Now()
	for _, one := range m.claims {
		if !one.hasWork() && !one.started.IsZero() && now.Sub(one.started) >= quietTime {
			one.noteSuccess(c, deliveryStage)
		}
		one.updateStall(c)
		// A fetch session that has had the partition under an earlier claim reports only changes of its end.
		unreported := one.cursor == nil || one.cursor.buffered >= prefetchBytes || one.end == noOffset
		if unreported && one.state < releasing && now.Sub(one.endSeen).Abs() >= checkInterval {
			m.fetcher.lookUpEnd(c, one)
		}
	}
}

func (m *member) onDescribe(request kafkaclient.DescribeMember) {
	partitions := make([]kafkaclient.PartitionStatus, len(m.claims))
	for i, one := range m.claims {
		partitions[i] = one.status()
	}
	request.Respond(partitions)
}

func (one *claim) status() kafkaclient.PartitionStatus {
	s := kafkaclient.PartitionStatus{
		Partition: one.Partition, Committed: one.finished, End: one.end, Lag: -1, Err: one.err(),
		GivenUp: one.givenUp,
	}
	if one.finished != noOffset && one.end != noOffset {
		s.Lag = max(one.end-one.finished, 0)
	}
	if one.hasWork() {
		s.Attempt, s.Since = one.retries.attempt(), one.since
	}
	return s
}
