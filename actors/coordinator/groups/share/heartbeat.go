package share

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// Heartbeat handles a ShareGroupHeartbeat that Check has accepted.
func (g *Group) Heartbeat(now time.Time, who client, r *kmsg.ShareGroupHeartbeatRequest, topics Topics,
) *kmsg.ShareGroupHeartbeatResponse {
	if r.MemberEpoch == membership.Leaving {
		return g.leave(r, topics)
	}
	from, err := g.admit(r)
	if err != nil {
		return Refused(err)
	}
	before := from.Member
	m := before.withRequest(r, who)
	g.Update(from, m, !m.sameMetadata(before))
	if from.IsNew {
		g.NoteCause(g.GroupEpoch, m.Identify(), evidence.Joined, nil)
	}
	g.RenewSession(now, m, g.settings.Session)
	g.advance(now, topics, !slices.Equal(m.names, before.names))
	m = g.reconcile(m, from.IsNew)
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &m.ID, m.Epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, m).Milliseconds())
	missed := r.MemberEpoch != before.Epoch // The member missed the response with its latest assignment.
	if missed || r.SubscribedTopicNames != nil || !m.Assigned.Equal(before.Assigned) {
		response.Assignment = assignmentOf(m.Assigned)
	}
	return response
}

// reconcile moves a member to the target epoch and gives it its target assignment.
func (g *Group) reconcile(m *member, isNew bool) *member {
	target := g.Target.Get(m.ID)
	if !isNew && m.Epoch == g.TargetEpoch && m.Assigned.Equal(target) {
		return m
	}
	next := *m
	next.SetAssignment(g.TargetEpoch, membership.Stable, target, nil)
	g.UpdateAssignment(m, &next, isNew)
	return &next
}

// minInterval is the shortest heartbeat interval, for a member whose first assignment is imminent.
const minInterval = 50 * time.Millisecond

// interval returns the heartbeat interval for a response. It is shortened while a member without partitions
// waits for a target assignment or for share state.
func (g *Group) interval(now time.Time, m *member) time.Duration {
	wait := g.settings.Heartbeat
	switch {
	case len(m.Assigned) > 0:
	case g.GroupEpoch > g.TargetEpoch:
		wait = g.assignmentDelay(now)
	case len(g.stateOps.open) > 0:
		wait = 0
	case now.Before(g.stateOps.retryAt):
		wait = g.stateOps.retryAt.Sub(now)
	}
	return min(max(minInterval, wait), g.settings.Heartbeat)
}

func (g *Group) leave(r *kmsg.ShareGroupHeartbeatRequest, topics Topics) *kmsg.ShareGroupHeartbeatResponse {
	remove := func(m *member) { g.remove(topics, m) }
	if err := g.LeaveByHeartbeat(r.MemberID, nil, r.MemberEpoch, remove); err != nil {
		return Refused(err)
	}
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, membership.Leaving
	return response
}

// remove removes members and bumps the group epoch. A later heartbeat of another member reassigns their
// partitions.
func (g *Group) remove(topics Topics, members ...*member) {
	for _, m := range members {
		g.Erase(m)
	}
	g.hash = hashOf(g.ready(g.subscribed(topics)))
	g.bumpEpoch()
}

// Tick removes the members whose session has timed out.
func (g *Group) Tick(now time.Time, topics Topics) {
	if silent := slices.Collect(g.Expired(now)); len(silent) > 0 {
		g.remove(topics, silent...)
	}
}

// Refused returns the heartbeat response that carries err.
func Refused(err error) *kmsg.ShareGroupHeartbeatResponse {
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	return response
}

func assignmentOf(p records.Partitions) *kmsg.ShareGroupHeartbeatResponseAssignment {
	assignment := kmsg.NewShareGroupHeartbeatResponseAssignment()
	for _, topic := range p.Topics() {
		one := kmsg.NewShareGroupHeartbeatResponseAssignmentTopicPartition()
		one.TopicID, one.Partitions = topic, p[topic]
		assignment.TopicPartitions = append(assignment.TopicPartitions, one)
	}
	return &assignment
}
