package consumer

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// Heartbeat handles a ConsumerGroupHeartbeat that Check has accepted. The matches of a new expression have to
// be known.
func (g *Group) Heartbeat(now time.Time, who client, r *kmsg.ConsumerGroupHeartbeatRequest, topics Topics,
) *kmsg.ConsumerGroupHeartbeatResponse {
	if r.MemberEpoch < 0 {
		return g.leaveBy(r, topics)
	}
	from, err := g.admit(r)
	if err != nil {
		return Refused(err)
	}
	if g.hasToSay(r, from.m) {
		g.heard(now, from.m)
		return Refused(protocol.Errorf(protocol.CoordinatorLoadInProgress,
			"The coordinator does not know yet what member %s has.", from.m.id))
	}
	m := g.advance(now, from, from.m.withRequest(r, who), g.saidIn(r, from.m), topics)
	g.heard(now, m)
	g.watchRevocation(now, from.m, m)
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	id := m.id // a copy: the group may change while the answer is encoded
	response.MemberID, response.MemberEpoch = &id, m.epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, from).Milliseconds())
	if whole(r) || from.missed || !m.assigned.Equal(from.m.assigned) {
		response.Assignment = assignmentOf(m.assigned)
	}
	return response
}

// minInterval bounds a shortened heartbeat interval. librdkafka uses the interval as the timeout of its next
// heartbeat, whose answer has to wait for a commit.
const minInterval = time.Second

// interval returns when a member is to come again: one that has joined as soon as there is a target for it.
func (g *Group) interval(now time.Time, from admitted) time.Duration {
	if from.isNew && g.epoch > g.targetEpoch {
		return min(max(g.aimsIn(now)+time.Millisecond, minInterval), g.settings.Heartbeat)
	}
	return g.settings.Heartbeat
}

// Refused is the answer to a heartbeat that an error refuses.
func Refused(err error) *kmsg.ConsumerGroupHeartbeatResponse {
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	return response
}

// whole tells whether a request has all fields, like the first one of a member and one after an error. The
// answer then contains its partitions, since the member may not know them.
func whole(r *kmsg.ConsumerGroupHeartbeatRequest) bool {
	return r.MemberEpoch == 0 || r.RebalanceTimeoutMillis != -1 && r.Topics != nil &&
		(r.SubscribedTopicNames != nil || r.SubscribedTopicRegex != nil)
}

// ownedBy returns the partitions that a member reports, nil if it reports none.
func ownedBy(topics []kmsg.ConsumerGroupHeartbeatRequestTopic) records.Partitions {
	if topics == nil {
		return nil
	}
	lists := map[records.TopicID][]int32{}
	for i := range topics {
		lists[topics[i].TopicID] = append(lists[topics[i].TopicID], topics[i].Partitions...)
	}
	return records.PartitionsOf(lists)
}

func assignmentOf(p records.Partitions) *kmsg.ConsumerGroupHeartbeatResponseAssignment {
	assignment := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
	for _, topic := range p.Topics() {
		one := kmsg.NewConsumerGroupHeartbeatResponseAssignmentTopic()
		one.TopicID, one.Partitions = topic, p[topic]
		assignment.Topics = append(assignment.Topics, one)
	}
	return &assignment
}

// watchRevocation sets the deadline for a member to give partitions back, or first to take over those that
// others wait for.
func (g *Group) watchRevocation(now time.Time, before, m *member) {
	timers := g.timersOf(m.id)
	switch {
	case m.classic != nil || m.state != membership.Unrevoked && len(g.untaken(m, timers.had)) == 0:
		timers.rebalance = time.Time{}
	case timers.rebalance.IsZero() || !m.has(before):
		timers.rebalance = g.deadlines.Set(now.Add(m.rebalance))
	}
}
