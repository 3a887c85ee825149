package consumer

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// leaveByHeartbeat handles a heartbeat by which a member leaves, permanently (epoch -1) or, if it is static,
// temporarily (epoch -2).
func (g *Group) leaveByHeartbeat(r *kmsg.ConsumerGroupHeartbeatRequest, topics Topics,
) *kmsg.ConsumerGroupHeartbeatResponse {
	fence := func(m *member) { g.fence(m, topics) }
	if err := g.LeaveByHeartbeat(r.MemberID, r.InstanceID, r.MemberEpoch, fence); err != nil {
		return Refused(err)
	}
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, r.MemberEpoch
	return response
}

// fence removes a member from the group. The next heartbeat of another member reassigns its partitions. If
// all others speak the classic protocol the group becomes a classic one.
func (g *Group) fence(m *member, topics Topics) {
	if g.canDowngrade(m, g.Size()-1) && g.Size() > 1 {
		g.downgrade(m, true, topics)
		return
	}
	g.Erase(m)
	g.afterRemoval(topics)
}

// afterRemoval bumps the group epoch after members were removed. It does not resolve regular expressions
// again.
func (g *Group) afterRemoval(topics Topics) {
	wanted := map[string]bool{}
	for _, m := range g.Members.All() {
		wanted[m.regex] = true
	}
	g.forget(wanted)
	if read := g.subscribed(topics); !maps.Equal(read, g.topics) {
		g.topics = read
		g.Write(records.TopicsKind, "", records.TopicsValue(inOrder(read)))
	}
	g.GroupEpoch++
	g.Write(records.EpochKind, "", records.EpochValue(g.GroupEpoch))
	if g.Size() == 0 { // An empty group needs no assignment.
		g.TargetEpoch = g.GroupEpoch
		g.Write(records.TargetEpochKind, "", records.EpochValue(g.GroupEpoch))
	}
}

// Tick fences the members with an expired deadline, unless the group is being downgraded.
func (g *Group) Tick(now time.Time, topics Topics) {
	if g.downgraded != nil {
		return
	}
	for m := range g.Expired(now) {
		if g.fence(m, topics); g.downgraded != nil {
			return
		}
	}
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	g.tombstones()
	g.Removed = true
}

// tombstones removes all records of the group.
func (g *Group) tombstones() {
	ids := g.MemberIDs()
	for _, kind := range []records.Kind{records.CurrentKind, records.TargetKind} {
		for _, id := range ids {
			g.Write(kind, id, nil)
		}
	}
	g.Write(records.TargetEpochKind, "", nil)
	for _, id := range ids {
		g.Write(records.MemberKind, id, nil)
	}
	for _, expression := range membership.SortedKeys(&g.regexes) {
		g.Write(records.RegexKind, expression, nil)
	}
	g.Write(records.TopicsKind, "", nil)
	g.Write(records.EpochKind, "", nil)
}
