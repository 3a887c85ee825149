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
	if g.needsFullReport(r, from.Member) {
		g.RenewSession(now, from.Member, g.settings.Session)
		return Refused(protocol.Errorf(protocol.CoordinatorLoadInProgress,
			"The coordinator does not know yet what member %s has.", from.Member.ID))
	}
	m := g.advance(now, from, from.Member.withRequest(r, who), g.recordOwned(r, from.Member), topics)
	g.RenewSession(now, m, g.settings.Session)
	awaited := m.State == membership.Unrevoked || len(g.unacknowledged(m, g.Reports(m.ID).acked)) > 0
	g.WatchRevocation(now, from.Member, m, awaited)
	g.updateResend(r, from.Member, m)
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	id := m.ID // copied, as the group may change while the response is encoded
	response.MemberID, response.MemberEpoch = &id, m.Epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, from).Milliseconds())
	if isFullRequest(r) || from.Missed || g.Reports(m.ID).resend || !m.Assigned.Equal(from.Member.Assigned) {
		response.Assignment = assignmentOf(m.Assigned)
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
// The loss of a response with a new epoch shows in the epoch of the next request; see admit.
func (g *Group) updateResend(r *kmsg.ConsumerGroupHeartbeatRequest, before, m *member) {
	known := g.Reports(m.ID)
	switch {
	case r.MemberEpoch == m.Epoch && !m.Assigned.Equal(before.Assigned):
		known.resend = true
	case r.MemberEpoch == 0, known.resend && r.Topics != nil && ownedBy(r.Topics).Equal(before.Assigned):
		known.resend = false
	}
}

// minInterval bounds a shortened heartbeat interval. librdkafka uses the interval as the timeout of its next
// heartbeat, whose answer has to wait for a commit.
const minInterval = time.Second

// interval returns the heartbeat interval for a response. It is shortened for a new member that waits for the
// next target assignment.
func (g *Group) interval(now time.Time, from admitted) time.Duration {
	if from.IsNew && g.GroupEpoch > g.TargetEpoch {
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
