package workers

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/requests"
)

const (
	// statusLane keeps the requests for a status from delaying heartbeats and fetches.
	statusLane = "status"
	// statusTimeout is how long a status waits for the brokers. What they have not said by then is unknown.
	statusTimeout = 2 * time.Second
	// maxDescribes bounds the requests that wait for a status. Further ones are refused.
	maxDescribes = 1000
)

var errTooManyDescribes = errors.New("too many requests wait for the status")

// statusQuery asks the brokers for the offsets of the group. Concurrent requests share one query.
type statusQuery struct {
	coordinator kafkaclient.Coordinator
	waiting     []kafkaclient.DescribeMember
	open        int // the requests to brokers without a response, which may outlast statusTimeout
	timer       kit.Timer
	positions   map[kafkaclient.Partition]position
	ends        map[kafkaclient.Partition]int64
	windows     []queriedWindow
}

// position is where the group stands in a partition.
type position struct{ start, lag int64 }

func (m *member) onDescribe(c *kit.Context, request kafkaclient.DescribeMember) {
	q := &m.status
	if len(q.waiting) >= maxDescribes {
		request.Refuse(errTooManyDescribes)
		return
	}
	if q.waiting = append(q.waiting, request); len(q.waiting) > 1 {
		return
	}
	if len(m.assigned) == 0 {
		clear(q.positions)
		clear(q.ends)
		m.respondWithStatus()
		return
	}
	q.timer = c.After(statusTimeout, kafkaclient.Continuation(func(*kit.Context) { m.respondWithStatus() }))
	if q.open == 0 {
		m.askOffsets(c)
	}
}

// askOffsets begins a query.
func (m *member) askOffsets(c *kit.Context) {
	q := &m.status
	q.positions, q.ends = make(map[kafkaclient.Partition]position), make(map[kafkaclient.Partition]int64)
	m.askPositions(c)
	for _, s := range m.sessions {
		m.askEnds(c, s)
	}
}

// askPositions asks for the start offsets, and for the lag where the coordinator gives it (KIP-1226).
func (m *member) askPositions(c *kit.Context) {
	m.status.open++
	kafkaclient.CoordinatorRequest[*kmsg.DescribeShareGroupOffsetsResponse]{
		Build: func() kmsg.Request {
			return &kmsg.DescribeShareGroupOffsetsRequest{
				Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: m.options.Group}}, // all topics
			}
		},
		Check: func(r *kmsg.DescribeShareGroupOffsetsResponse) error {
			if len(r.Groups) != 1 {
				return errUnanswered
			}
			return kafkaclient.ErrorOf(r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage)
		},
		Then: func(_ *kit.Context, r *kmsg.DescribeShareGroupOffsetsResponse, err error) {
			defer m.onStatusResponse()
			if err != nil {
				m.log.Warn().Err(err).Msg("cannot read the offsets of the group; its lag is unknown")
				return
			}
			for _, topic := range r.Groups[0].Topics {
				for _, p := range topic.Partitions {
					if p.ErrorCode == 0 {
						partition := kafkaclient.Partition{Topic: topic.Topic, Index: p.Partition}
						m.status.positions[partition] = position{p.StartOffset, p.Lag}
					}
				}
			}
		},
	}.Send(c, &m.status.coordinator)
}

// askEnds asks a leader for the end offsets of its partitions. They stay unknown after an error.
func (m *member) askEnds(c *kit.Context, s *session) {
	request := requests.ListOffsets(requests.ReadUncommitted)
	if m.rules.readCommitted {
		request.IsolationLevel = requests.ReadCommitted
	}
	for id, name := range kit.InOrderOf(s.wanted, partitionID.compare) {
		requests.AddListed(request, name, id.index, requests.LogEnd)
	}
	if len(request.Topics) == 0 {
		return
	}
	m.status.open++
	call := kafkaclient.Call{Address: s.leader, Lane: statusLane, Request: request, Timeout: statusTimeout}
	kafkaclient.Send(c, m.options.Transport, call, func(_ *kit.Context, r *kmsg.ListOffsetsResponse, err error) {
		defer m.onStatusResponse()
		if err != nil {
			return
		}
		for topic, p := range requests.Listed(r) {
			if p.ErrorCode == 0 {
				m.status.ends[kafkaclient.Partition{Topic: topic, Index: p.Partition}] = p.Offset
			}
		}
	})
}

func (m *member) onStatusResponse() {
	if m.status.open--; m.status.open == 0 {
		m.updateWindows()
		m.respondWithStatus()
	}
}

func (m *member) respondWithStatus() {
	q := &m.status
	if q.timer != nil {
		q.timer.Stop()
	}
	for _, request := range q.waiting {
		request.Respond(m.partitionStatuses())
	}
	q.waiting, q.timer = nil, nil
}

// partitionStatuses describes the assigned partitions, and those of which the member still holds records.
func (m *member) partitionStatuses() (statuses []kafkaclient.PartitionStatus) {
	oldest := make(map[partitionID]*acquired)
	for id := range m.assigned {
		oldest[id] = nil
	}
	for _, s := range m.sessions {
		for _, record := range s.held {
			other := oldest[record.partitionID]
			if record.ack == renew && (other == nil || record.offset < other.offset) {
				oldest[record.partitionID] = record
			}
		}
	}
	for id, record := range oldest {
		if topic := m.metadata.TopicByID(id.topic); topic != nil {
			statuses = append(statuses, m.statusOf(id, topic.Name, record))
		}
	}
	return statuses
}

// statusOf describes a partition. oldest is its first unfinished record at this member, or nil.
func (m *member) statusOf(id partitionID, topic string, oldest *acquired) kafkaclient.PartitionStatus {
	status := kafkaclient.PartitionStatus{
		Partition: kafkaclient.Partition{Topic: topic, Index: id.index},
		Committed: -1, End: -1, Lag: -1, GivenUp: m.givenUp[id],
	}
	if at, known := m.status.positions[status.Partition]; known {
		status.Committed, status.Lag = at.start, at.lag
	}
	if end, known := m.status.ends[status.Partition]; known {
		status.End = end
	}
	if oldest != nil {
		status.Attempt, status.Since = oldest.job.Delivery, oldest.since
	}
	if t := m.troubles[id]; t != nil {
		if status.Err, status.Retrying = t.err, t.paused; !t.since.IsZero() {
			status.Since = t.since
		}
	}
	return status
}
