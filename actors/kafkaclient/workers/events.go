package workers

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// quietTime is how long after its last failure or pause a partition no longer counts as failing. It covers
// the time between the release of a record and the failure of its next delivery.
const quietTime = 10 * time.Second

// trouble is the state of a partition from a failure until it has recovered or is quiet.
type trouble struct {
	partition kafkaclient.Partition
	err       error
	since     time.Time // the first failure after the last finished job; zero if there was none
	last      time.Time // when it last had a failure or a pause
	paused    int
	fetching  bool // err is that of a fetch
	stalled   bool // and reported as such
	waiting   bool // Stalled.Waiting of that report
}

func (m *member) report(kind kafkaclient.EventKind, record *acquired, cause error) {
	m.parent.Tell(kafkaclient.MemberEvent{
		Kind: kind, Partition: record.job.Partition, Offset: record.offset, Attempt: record.job.Delivery,
		Count: 1, Err: cause,
	})
}

// giveUp reports, once, that the group will not deliver a record again. It does not wait for the broker's
// confirmation, which may never come.
func (m *member) giveUp(record *acquired, cause error) {
	if record.givenUp {
		return
	}
	record.givenUp = true
	m.givenUp[record.partitionID]++
	if m.rules.deadLetters {
		m.report(kafkaclient.DeadLettered, record, cause)
	} else {
		m.report(kafkaclient.GivenUp, record, cause)
	}
}

// reportAbandoned gives up the records whose last delivery ends with the member. It also logs them, because
// the parent may have stopped already.
func (m *member) reportAbandoned(c *kit.Context) {
	for _, s := range m.sessions {
		for _, record := range kit.InOrderOf(s.held, recordID.compare) {
			if record.ack == renew && !record.givenUp && m.isLastDelivery(record) {
				m.giveUp(record, errUnfinished)
				c.Log().Error().Err(errUnfinished).Str("topic", record.job.Partition.Topic).
					Int32("partition", record.index).Int64("offset", record.offset).Msg("a job is given up")
			}
		}
	}
}

func (m *member) noteFailure(id partitionID, p kafkaclient.Partition, err error, now time.Time) {
	t := m.troubles[id]
	if t == nil {
		t = &trouble{partition: p}
		m.troubles[id] = t
	}
	if t.since.IsZero() {
		t.since = now
	}
	t.err, t.last, t.fetching = err, now, false
}

func (m *member) onFetchFailed(c *kit.Context, id partitionID, p kafkaclient.Partition, err error) {
	err = fmt.Errorf("fetch records: %w", err)
	m.noteFailure(id, p, err, c.Now())
	m.troubles[id].fetching = true
	m.parent.Tell(kafkaclient.MemberEvent{
		Kind: kafkaclient.RequestFailed, Partition: p, Offset: -1, Count: 1, Err: err,
	})
}

func (m *member) onFetchRecovered(id partitionID) {
	if t := m.troubles[id]; t != nil && t.fetching {
		m.onProgress(id)
	}
}

// onProgress ends the stall of a partition. The partition has recovered when no record is paused either.
func (m *member) onProgress(id partitionID) {
	if len(m.troubles) == 0 {
		return
	}
	t := m.troubles[id]
	if t == nil {
		return
	}
	t.since = time.Time{}
	if m.endStall(t); t.paused == 0 {
		delete(m.troubles, id)
		m.parent.Tell(kafkaclient.MemberEvent{
			Kind: kafkaclient.Recovered, Partition: t.partition, Offset: -1, Count: 1,
		})
	}
}

func (m *member) endStall(t *trouble) {
	if t.stalled {
		t.stalled = false
		m.parent.Tell(kafkaclient.Stalled{Partition: t.partition})
	}
}

// checkTroubles reports the partitions that have only failed for StallTime, and forgets the quiet ones.
func (m *member) checkTroubles(now time.Time) {
	for id, t := range kit.InOrderOf(m.troubles, partitionID.compare) {
		if state := m.assigned[id]; t.paused > 0 || state != nil && state.failures > 0 || m.isRedelivering(id) {
			t.last = now
		}
		waiting := !t.fetching && !m.outage.allJobsFail() && !m.pauses.hasDeferred
		switch {
		case now.Sub(t.last) > quietTime:
			m.endStall(t)
			delete(m.troubles, id)
		case t.stalled && t.waiting == waiting:
		case !t.since.IsZero() && now.Sub(t.since) >= kafkaclient.StallTime:
			t.stalled, t.waiting = true, waiting
			m.parent.Tell(kafkaclient.Stalled{Partition: t.partition, Err: t.err, Waiting: waiting})
		}
	}
}

// isRedelivering reports whether a worker has a record of the partition that was tried before.
func (m *member) isRedelivering(id partitionID) bool {
	for _, w := range m.pool.workers {
		a := w.attempt
		if a != nil && a.record.partitionID == id && (a.record.job.Delivery > 1 || a.record.repeated) {
			return true
		}
	}
	return false
}
