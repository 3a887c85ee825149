package share

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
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
	if isNew || !m.saysTheSame(before) {
		g.touch()
		g.members[m.id] = m
		g.write(records.ShareMemberKind, m.id, records.ShareMemberValue(m.record()))
	}
	g.heard(now, m.id)
	g.advance(now, topics, !slices.Equal(m.names, before.names))
	m = g.follow(m, isNew)
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &m.id, m.epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, m).Milliseconds())
	missed := r.MemberEpoch != before.epoch // it has not heard of its newest assignment
	if missed || r.SubscribedTopicNames != nil || !m.assigned.Equal(before.assigned) {
		response.Assignment = assignmentOf(m.assigned)
	}
	return response
}

// follow brings a member to its part of the target.
func (g *Group) follow(m *member, isNew bool) *member {
	target := g.target[m.id]
	if !isNew && m.epoch == g.targetEpoch && m.assigned.Equal(target) {
		return m
	}
	next := *m
	if next.epoch != g.targetEpoch {
		next.previous, next.epoch = next.epoch, g.targetEpoch
	}
	next.assigned = target
	g.touch()
	g.members[m.id] = &next
	g.write(records.ShareCurrentKind, m.id, records.ShareCurrentValue(next.current()))
	return &next
}

// soon is when a member that has nothing yet, and will have something in a moment, is to come again.
const soon = 50 * time.Millisecond

// interval returns when a member is to come again.
func (g *Group) interval(now time.Time, m *member) time.Duration {
	wait := g.settings.Heartbeat
	switch {
	case len(m.assigned) > 0:
	case g.epoch > g.targetEpoch:
		wait = g.aimsIn(now)
	case len(g.errands.open) > 0:
		wait = 0
	case now.Before(g.errands.again):
		wait = g.errands.again.Sub(now)
	}
	return min(max(soon, wait), g.settings.Heartbeat)
}

func (g *Group) leave(r *kmsg.ShareGroupHeartbeatRequest, topics Topics) *kmsg.ShareGroupHeartbeatResponse {
	if g.members[r.MemberID] == nil {
		return Refused(membership.Unknown(r.MemberID, g.id))
	}
	g.erase(topics, r.MemberID)
	response := kmsg.NewPtrShareGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, membership.Leaving
	return response
}

// erase removes members and begins the epoch without them. The next heartbeat of another one divides what
// they had.
func (g *Group) erase(topics Topics, ids ...string) {
	g.touch()
	for _, id := range ids {
		delete(g.members, id)
		delete(g.target, id)
		for _, kind := range []records.Kind{
			records.ShareCurrentKind, records.ShareTargetKind, records.ShareMemberKind,
		} {
			g.write(kind, id, nil)
		}
	}
	g.hash = hashOf(g.ready(g.subscribed(topics)))
	g.begin()
}

// Tick removes members that have been silent for too long.
func (g *Group) Tick(now time.Time, topics Topics) {
	var silent []string
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		if !now.Before(g.sessions[id]) {
			silent = append(silent, id)
			g.sessions[id] = now.Add(time.Second) // in case that its end cannot be written
		}
	}
	if len(silent) > 0 {
		g.erase(topics, silent...)
	}
}

// Refused is the answer to a heartbeat that an error refuses.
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
