package share

import (
	"maps"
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
	before, isNew, err := g.admit(r)
	if err != nil {
		return Refused(err)
	}
	m := before.withRequest(r, who)
	if isNew || !m.sameMetadata(before) {
		g.saveUndo()
		g.members[m.id] = m
		g.Write(records.ShareMemberKind, m.id, records.ShareMemberValue(m.record()))
	}
	if isNew {
		g.NoteCause(g.epoch, m.identify(), evidence.Joined, nil)
	}
	g.renewSession(now, m.id)
	g.advance(now, topics, !slices.Equal(m.names, before.names))
	m = g.reconcile(m, isNew)
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &m.id, m.epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, m).Milliseconds())
	missed := r.MemberEpoch != before.epoch // The member missed the response with its latest assignment.
	if missed || r.SubscribedTopicNames != nil || !m.assigned.Equal(before.assigned) {
		response.Assignment = assignmentOf(m.assigned)
	}
	return response
}

// reconcile moves a member to the target epoch and gives it its target assignment.
func (g *Group) reconcile(m *member, isNew bool) *member {
	target := g.target[m.id]
	if !isNew && m.epoch == g.targetEpoch && m.assigned.Equal(target) {
		return m
	}
	next := *m
	if next.epoch != g.targetEpoch {
		next.previous, next.epoch = next.epoch, g.targetEpoch
	}
	next.assigned = target
	g.saveUndo()
	g.members[m.id] = &next
	g.Write(records.ShareCurrentKind, m.id, records.ShareCurrentValue(next.current()))
	return &next
}

// minInterval is the shortest heartbeat interval, for a member whose first assignment is imminent.
const minInterval = 50 * time.Millisecond

// interval returns the heartbeat interval for a response. It is shortened while a member without partitions
// waits for a target assignment or for share state.
func (g *Group) interval(now time.Time, m *member) time.Duration {
	wait := g.settings.Heartbeat
	switch {
	case len(m.assigned) > 0:
	case g.epoch > g.targetEpoch:
		wait = g.assignmentDelay(now)
	case len(g.stateOps.open) > 0:
		wait = 0
	case now.Before(g.stateOps.retryAt):
		wait = g.stateOps.retryAt.Sub(now)
	}
	return min(max(minInterval, wait), g.settings.Heartbeat)
}

func (g *Group) leave(r *kmsg.ShareGroupHeartbeatRequest, topics Topics) *kmsg.ShareGroupHeartbeatResponse {
	if g.members[r.MemberID] == nil {
		return Refused(membership.Unknown(r.MemberID, g.id))
	}
	g.NoteCause(g.epoch, g.members[r.MemberID].identify(), evidence.Left, nil)
	g.erase(topics, r.MemberID)
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, membership.Leaving
	return response
}

// erase removes members and bumps the group epoch. A later heartbeat of another member reassigns their
// partitions.
func (g *Group) erase(topics Topics, ids ...string) {
	g.saveUndo()
	for _, id := range ids {
		delete(g.members, id)
		delete(g.target, id)
		for _, kind := range []records.Kind{
			records.ShareCurrentKind, records.ShareTargetKind, records.ShareMemberKind,
		} {
			g.Write(kind, id, nil)
		}
	}
	g.hash = hashOf(g.ready(g.subscribed(topics)))
	g.bumpEpoch()
}

// Tick removes the members whose session has timed out.
func (g *Group) Tick(now time.Time, topics Topics) {
	var silent []string
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		if !now.Before(g.sessions[id]) {
			silent = append(silent, id)
			g.NoteCause(g.epoch, g.members[id].identify(), evidence.SessionTimeout, nil)
			g.sessions[id] = now.Add(time.Second) // retried then if the removal cannot be written
		}
	}
	if len(silent) > 0 {
		g.erase(topics, silent...)
	}
}

// Awaited returns no members: a share consumer has nothing to revoke.
func (g *Group) Awaited() []evidence.Member { return nil }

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
