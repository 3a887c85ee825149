package workers

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// maxFetchBytes bounds a fetch response, unless its first batch is larger.
	maxFetchBytes = 4 << 20
	// recordLimitMode makes MaxRecords of a fetch a strict limit (KIP-1206).
	recordLimitMode = 1
	// A fetch that waits holds up the outcomes of its session, and keeps a part of the demand from the other
	// leaders. So it waits only half as long as no job has begun or ended, within these bounds.
	minFetchWait = 5 * time.Millisecond
	maxFetchWait = 500 * time.Millisecond
	// overdueAfter is the age of a request from which its part of the demand goes to the other leaders.
	overdueAfter = 2 * time.Second
	// reportAfterFailures is the number of consecutive failures from which a retriable error is reported.
	reportAfterFailures = 20
)

// assignment is the state of an assigned partition.
type assignment struct {
	since     time.Time
	suspended bool // during a backoff
	failures  int  // consecutive ones
	window    window
}

// route gives each assigned partition to the session with its leader.
func (m *member) route(c *kit.Context) {
	for _, s := range m.sessions {
		s.wanted = make(map[partitionID]string)
	}
	for id, state := range kit.InOrderOf(m.assigned, partitionID.compare) {
		switch topic := m.metadata.TopicByID(id.topic); {
		case state.suspended:
		case topic == nil || topic.Leader(id.index).Address == "":
			m.metadata.Refresh(c)
		default:
			m.sessionWith(topic.Leader(id.index).Address).wanted[id] = topic.Name
		}
	}
	m.sessions = slices.DeleteFunc(m.sessions, func(s *session) bool {
		return s.epoch == 0 && !s.busy && len(s.wanted) == 0
	})
}

func (m *member) sessionWith(leader string) *session {
	for _, s := range m.sessions {
		if s.leader == leader {
			return s
		}
	}
	s := &session{leader: leader, wanted: make(map[partitionID]string), held: make(map[recordID]*acquired)}
	m.sessions = append(m.sessions, s)
	return s
}

// poll sends the next request of each session that has none in flight. Leaders that had records share the
// demand, and the others are asked for one record. If the demand is too small for all, they take turns.
func (m *member) poll(c *kit.Context) {
	if !slices.ContainsFunc(m.sessions, func(s *session) bool { return !s.busy }) {
		return
	}
	now := c.Now()
	demand := min(m.pool.demand(now), maxPaused-len(m.pauses.byRecord))
	unreserved, leaders, backlogs := demand, 0, 0
	for _, s := range m.sessions {
		if unreserved -= s.reserved; len(s.wanted) > 0 {
			if leaders++; s.backlog {
				backlogs++
			}
		}
	}
	wait := min(now.Sub(m.pool.active)/2, maxFetchWait)
	if demand < leaders {
		wait /= time.Duration(leaders + 1)
	}
	var fetching []*session
	for _, s := range m.sessions {
		switch {
		case s.busy:
		case !s.configured:
			m.checkLeader(c, s)
		case unreserved > 0 && !m.draining && s.canFetch():
			if s.reserved = 1; s.backlog {
				s.reserved = min(unreserved, max(demand/backlogs, 1))
			}
			unreserved -= s.reserved
			m.fetch(c, s, max(wait, minFetchWait))
			fetching = append(fetching, s)
		case s.renewalDue || len(s.outcomes) > 0:
			m.acknowledge(c, s)
		}
	}
	m.sessions = slices.DeleteFunc(m.sessions, func(s *session) bool { return slices.Contains(fetching, s) })
	m.sessions = append(m.sessions, fetching...)
}

func (m *member) checkLeader(c *kit.Context, s *session) {
	if len(s.wanted) == 0 {
		return
	}
	s.busy, s.sent = true, c.Now()
	m.setup.checkPropagated(c, s.leader, func(c *kit.Context, err error) {
		if s.busy, s.configured = false, err == nil; err != nil {
			m.onSessionLost(c, s, err)
		}
	})
}

func (m *member) fetch(c *kit.Context, s *session, wait time.Duration) {
	acks := s.takeOutcomes()
	r := s.fetchRequest(acks)
	r.GroupID, r.MemberID, r.ShareSessionEpoch = &m.options.Group, new(m.id), s.begin(c.Now())
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(wait.Milliseconds()), 1, maxFetchBytes
	r.MaxRecords, r.BatchSize, r.ShareAcquireMode = int32(s.reserved), int32(s.reserved), recordLimitMode
	asked := s.reserved
	kafkaclient.Send(c, m.options.Transport, s.call(r),
		func(c *kit.Context, r *kmsg.ShareFetchResponse, err error) {
			if s.busy, s.reserved, s.backlog = false, 0, false; err == nil {
				err = kafkaclient.ErrorOf(r.ErrorCode, r.ErrorMessage)
			}
			if err != nil {
				m.onSessionLost(c, s, err)
				return
			}
			if m.onFetched(c, s, acks, r); len(m.troubles) > 0 && hasRoom(r, asked) {
				m.noteStarved(s)
			}
		})
}

// hasRoom reports whether a response has fewer records than asked, and not because of their size.
func hasRoom(r *kmsg.ShareFetchResponse, asked int) bool {
	size := 0
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			size += len(p.Records)
			for _, span := range p.AcquiredRecords {
				asked -= int(span.LastOffset - span.FirstOffset + 1)
			}
		}
	}
	return asked > 0 && size < maxFetchBytes/4
}

// onFetched handles the results of the acknowledgements first, since a record that the request has released
// may be acquired again in the response.
func (m *member) onFetched(c *kit.Context, s *session, acks acknowledgements, r *kmsg.ShareFetchResponse) {
	results, failed := make(map[partitionID]error), make(map[partitionID]error)
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			id := partitionID{topic.TopicID, p.Partition}
			results[id] = kafkaclient.ErrorOf(p.AcknowledgeErrorCode, p.AcknowledgeErrorMessage)
			if p.ErrorCode != 0 {
				failed[id] = kafkaclient.ErrorOf(p.ErrorCode, p.ErrorMessage)
			}
		}
	}
	m.onAcknowledged(s, acks, results)
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; len(p.AcquiredRecords) > 0 {
				s.backlog, s.lockTime = true, time.Duration(r.AcquisitionLockTimeoutMillis)*time.Millisecond
				m.onAcquired(c, s, partitionID{topic.TopicID, p.Partition}, p)
			}
		}
	}
	var recovered []partitionID
	for id := range s.known {
		if state := m.assigned[id]; state != nil && state.failures > 0 && failed[id] == nil {
			state.failures, recovered = 0, append(recovered, id)
		}
	}
	slices.SortFunc(recovered, partitionID.compare)
	for _, id := range recovered {
		m.onFetchRecovered(id)
	}
	for id, err := range kit.InOrderOf(failed, partitionID.compare) {
		m.maybeLosePartition(s, id, err)
	}
	m.suspend(c, s, failed)
}

// onSessionLost gives up the records of a session. The broker releases them, and the next fetch opens a new
// session.
func (m *member) onSessionLost(c *kit.Context, s *session, err error) {
	for _, record := range kit.InOrderOf(s.held, recordID.compare) {
		m.loseDelivery(record, err)
	}
	s.epoch, s.known, s.outcomes, s.renewalDue = 0, nil, nil, false
	failed := make(map[partitionID]error)
	for id := range s.wanted {
		failed[id] = err
	}
	m.suspend(c, s, failed)
}

// suspend leaves failed partitions out of the fetches for a backoff. They are retried without limit.
func (m *member) suspend(c *kit.Context, s *session, failed map[partitionID]error) {
	var suspended []*assignment
	failures := 0
	for id, err := range kit.InOrderOf(failed, partitionID.compare) {
		if s.wanted[id] == "" {
			continue
		}
		state := m.assigned[id]
		if state.failures >= reportAfterFailures || !kafkaclient.Retriable(err) {
			m.onFetchFailed(c, id, kafkaclient.Partition{Topic: s.wanted[id], Index: id.index}, err)
		}
		state.failures++
		state.suspended, suspended, failures = true, append(suspended, state), max(failures, state.failures)
	}
	if len(suspended) == 0 {
		return
	}
	m.metadata.Refresh(c)
	m.route(c)
	c.After(kafkaclient.Backoff(failures), kafkaclient.Continuation(func(c *kit.Context) {
		for _, state := range suspended {
			state.suspended = false
		}
		m.route(c)
	}))
}
