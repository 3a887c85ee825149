package consumer

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// Heartbeat handles a ConsumerGroupHeartbeat that Check has accepted. The matches of a new expression have to
// be known.
func (g *Group) Heartbeat(now time.Time, who client, r *kmsg.ConsumerGroupHeartbeatRequest, topics Topics,
) *kmsg.ConsumerGroupHeartbeatResponse {
	if r.MemberEpoch < 0 {
		return g.leaveByHeartbeat(r, topics)
	}
	from, err := g.admit(r)
	if err != nil {
		return Refused(err)
	}
	if g.needsFullReport(r, from.m) {
		g.renewSession(now, from.m)
		return Refused(protocol.Errorf(protocol.CoordinatorLoadInProgress,
			"The coordinator does not know yet what member %s has.", from.m.id))
	}
	m := g.advance(now, from, from.m.withRequest(r, who), g.recordOwned(r, from.m), topics)
	g.renewSession(now, m)
	g.watchRevocation(now, from.m, m)
	g.updateResend(r, from.m, m)
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	id := m.id // copied, as the group may change while the response is encoded
	response.MemberID, response.MemberEpoch = &id, m.epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, from).Milliseconds())
	if isFullRequest(r) || from.missed || g.timersOf(m.id).resend || !m.assigned.Equal(from.m.assigned) {
		response.Assignment = assignmentOf(m.assigned)
	}
	return response
}

// updateResend decides whether responses repeat a member's assignment. An assignment that changes within a
// member epoch is repeated until the member reports it, because nothing else shows that it was lost:
//
//  1. A response revokes partitions, or adds released ones, and keeps the member epoch.
//  2. The heartbeat times out in the client, which discards the response.
//  3. KIP-848 expects a full request next, but librdkafka sends only its id and its epoch, which is current.
//
// The loss of a response with a new epoch shows in the epoch of the next request; see admitInEpoch.
func (g *Group) updateResend(r *kmsg.ConsumerGroupHeartbeatRequest, before, m *member) {
	timers := g.timersOf(m.id)
	switch {
	case r.MemberEpoch == m.epoch && !m.assigned.Equal(before.assigned):
		timers.resend = true
	case r.MemberEpoch == 0, timers.resend && r.Topics != nil && ownedBy(r.Topics).Equal(before.assigned):
		timers.resend = false
	}
}

// minInterval bounds a shortened heartbeat interval. librdkafka uses the interval as the timeout of its next
// heartbeat, whose answer has to wait for a commit.
const minInterval = time.Second

// interval returns the heartbeat interval for a response. It is shortened for a new member that waits for the
// next target assignment.
func (g *Group) interval(now time.Time, from admitted) time.Duration {
	if from.isNew && g.epoch > g.targetEpoch {
		return min(max(g.assignmentDelay(now)+time.Millisecond, minInterval), g.settings.Heartbeat)
	}
	return g.settings.Heartbeat
}

// Refused returns the heartbeat response that carries err.
func Refused(err error) *kmsg.ConsumerGroupHeartbeatResponse {
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	return response
}

// isFullRequest reports whether a heartbeat has all fields set, as it does when a member joins or after an
// error. The response then includes the assignment, which the member may not know.
func isFullRequest(r *kmsg.ConsumerGroupHeartbeatRequest) bool {
	return r.MemberEpoch == 0 || r.RebalanceTimeoutMillis != -1 && r.Topics != nil &&
		(r.SubscribedTopicNames != nil || r.SubscribedTopicRegex != nil)
}

// ownedBy returns the partitions that a heartbeat reports as owned, or nil if it omits them.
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

// watchRevocation starts or cancels a member's rebalance timeout. The timeout runs while the member has to
// revoke partitions, or has to acknowledge partitions before they can be revoked.
func (g *Group) watchRevocation(now time.Time, before, m *member) {
	timers := g.timersOf(m.id)
	switch {
	case m.classic != nil || m.state != membership.Unrevoked && len(g.unacknowledged(m, timers.acked)) == 0:
		timers.rebalance = time.Time{}
	case timers.rebalance.IsZero() || !m.sameAssignment(before):
		timers.rebalance = g.SetDeadline(now.Add(m.rebalance))
	}
}
