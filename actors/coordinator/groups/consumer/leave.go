package consumer

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// leaveByHeartbeat handles a heartbeat by which a member leaves, permanently (epoch -1) or, if it is static,
// temporarily (epoch -2).
func (g *Group) leaveByHeartbeat(r *kmsg.ConsumerGroupHeartbeatRequest, topics Topics,
) *kmsg.ConsumerGroupHeartbeatResponse {
	m := g.members[r.MemberID]
	if r.InstanceID != nil {
		m = g.members[g.statics[*r.InstanceID]]
	}
	switch {
	case m == nil:
		return Refused(membership.Unknown(r.MemberID, g.id))
	case m.id != r.MemberID:
		return Refused(membership.FencedInstance(r.MemberID, m.instance, m.id))
	}
	if r.MemberEpoch == membership.Absent {
		g.leaveTemporarily(m)
	} else {
		g.NoteCause(g.epoch, m.identify(), evidence.Left, nil)
		g.fence(m, topics)
	}
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, r.MemberEpoch
	return response
}

// leaveTemporarily keeps the partitions of a static member for its successor, for one session timeout. Those
// that it had to revoke are free, since its process has ended.
func (g *Group) leaveTemporarily(m *member) {
	gone := *m
	gone.epoch, gone.revoking = membership.Absent, nil
	g.put(&gone)
	g.timersOf(m.id).rebalance = time.Time{}
	g.Write(records.CurrentKind, m.id, records.CurrentValue(gone.current()))
}

// fence removes a member from the group. The next heartbeat of another member reassigns its partitions. If
// all others speak the classic protocol the group becomes a classic one.
func (g *Group) fence(m *member, topics Topics) {
	if g.canDowngrade(m, len(g.members)-1) && len(g.members) > 1 {
		g.downgrade(m, true, topics)
		return
	}
	g.erase(m)
	g.afterRemoval(topics)
}

// afterRemoval bumps the group epoch after members were removed. It does not resolve regular expressions
// again.
func (g *Group) afterRemoval(topics Topics) {
	wanted := map[string]bool{}
	for _, m := range g.members {
		wanted[m.regex] = true
	}
	g.forget(wanted)
	g.saveUndo()
	if read := g.subscribed(topics); !maps.Equal(read, g.topics) {
		g.topics = read
		g.Write(records.TopicsKind, "", records.TopicsValue(inOrder(read)))
	}
	g.epoch++
	g.Write(records.EpochKind, "", records.EpochValue(g.epoch))
	if len(g.members) == 0 { // An empty group needs no assignment.
		g.targetEpoch = g.epoch
		g.Write(records.TargetEpochKind, "", records.EpochValue(g.epoch))
	}
}

// Tick fences the members with an expired deadline, unless the group is being downgraded.
func (g *Group) Tick(now time.Time, topics Topics) {
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		m, t := g.members[id], g.timersOf(id)
		if g.downgraded == nil && t.over(now) {
			g.NoteCause(g.epoch, m.identify(), membership.Timeout(membership.Passed(now, t.session)), nil)
			*t = timers{session: g.SetDeadline(now.Add(membership.FenceRetryDelay))}
			g.fence(m, topics)
		}
	}
}

// over reports whether a deadline of a member has passed.
func (t *timers) over(now time.Time) bool {
	return membership.Passed(now, t.session, t.rebalance, t.join, t.sync)
}

// Next returns the time at which Tick is next due, or zero if there is no deadline. It scans all members.
func (g *Group) Next() time.Time {
	var next time.Time
	for id, t := range g.timers {
		if g.members[id] == nil {
			continue // it has left, but that is not written yet
		}
		next = membership.First(next, t.session, t.rebalance, t.join, t.sync)
	}
	return next
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	g.saveUndo()
	g.tombstones()
	g.dead = true
}

// tombstones removes all records of the group.
func (g *Group) tombstones() {
	ids := slices.Sorted(maps.Keys(g.members))
	for _, kind := range []records.Kind{records.CurrentKind, records.TargetKind} {
		for _, id := range ids {
			g.Write(kind, id, nil)
		}
	}
	g.Write(records.TargetEpochKind, "", nil)
	for _, id := range ids {
		g.Write(records.MemberKind, id, nil)
	}
	for _, expression := range slices.Sorted(maps.Keys(g.regexes)) {
		g.Write(records.RegexKind, expression, nil)
	}
	g.Write(records.TopicsKind, "", nil)
	g.Write(records.EpochKind, "", nil)
}
