package streams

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
func (g *Group) leaveByHeartbeat(r *kmsg.StreamsGroupHeartbeatRequest) *Answer {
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
	if r.ShutdownApplication && g.shutdown == "" {
		g.shutdown = m.id
	}
	if r.MemberEpoch == membership.Absent {
		g.leaveTemporarily(m)
	} else {
		g.NoteCause(g.epoch, m.identify(), evidence.Left, nil)
		g.fence(m)
	}
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = r.MemberID, r.MemberEpoch
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	return &Answer{StreamsGroupHeartbeatResponse: response}
}

// leaveTemporarily keeps the tasks of a static member for its successor, for one session timeout. Those that
// it had to revoke are free, since its process has ended.
func (g *Group) leaveTemporarily(m *member) {
	gone := *m
	gone.epoch, gone.revoking = membership.Absent, records.Roles{}
	g.put(&gone)
	g.volatileOf(m.id).rebalance = time.Time{}
	g.Write(records.StreamsCurrentKind, m.id, records.StreamsCurrentValue(gone.current()))
}

// fence removes a member from the group and begins the next epoch, whose target comes with the next heartbeat
// or tick.
func (g *Group) fence(m *member) {
	if m.endpoint != nil {
		g.endpoints++
	}
	g.erase(m)
	g.epoch++
	g.writeEpoch()
	if len(g.members) == 0 { // An empty group needs no assignment.
		g.targetEpoch = g.epoch
		g.Write(records.StreamsTargetEpochKind, "", records.StreamsTargetEpochValue(g.epoch, 0))
	}
}

// Tick fences the members with an expired deadline, and computes the target assignment if it is due.
func (g *Group) Tick(now time.Time, topics Topics) {
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		if known := g.volatileOf(id); known.over(now) {
			cause := membership.Timeout(membership.Passed(now, known.session))
			g.NoteCause(g.epoch, g.members[id].identify(), cause, nil)
			*known = volatileState{session: g.SetDeadline(now.Add(membership.FenceRetryDelay))}
			g.fence(g.members[id])
		}
	}
	if len(g.members) == 0 || g.topology == nil {
		return
	}
	p, err := g.planFor(g.topology, topics)
	if g.undone = err != nil; err == nil {
		g.maybeUpdateTarget(now, p)
	}
}

// over reports whether a deadline of a member has passed.
func (k *volatileState) over(now time.Time) bool {
	return membership.Passed(now, k.session, k.rebalance)
}

// renewSession restarts the session timeout of a member.
func (g *Group) renewSession(now time.Time, id string) {
	g.volatileOf(id).session = g.SetDeadline(now.Add(g.settings.Session))
}

// NextNewDeadline returns the earliest deadline that was set since the previous call, or zero if there is
// none. A caller that has already scheduled a tick for the older deadlines uses it to avoid scanning all
// members.
func (g *Group) NextNewDeadline() time.Time {
	return membership.First(g.Deadlines.NextNewDeadline(), g.nextAssignment())
}

// Next returns the time at which Tick is next due, or zero if there is no deadline. It scans all members.
func (g *Group) Next() time.Time {
	next := g.nextAssignment()
	for id, known := range g.known {
		if g.members[id] == nil {
			continue // it has left, but that is not written yet
		}
		next = membership.First(next, known.session, known.rebalance)
	}
	return next
}

// nextAssignment returns when the next target assignment is due, or zero if none is. After a failed write it
// returns zero, and a heartbeat retries.
func (g *Group) nextAssignment() time.Time {
	if g.epoch <= g.targetEpoch || len(g.members) == 0 || g.undone {
		return time.Time{}
	}
	if g.assignedAt.IsZero() || g.delayUntil.After(g.assignedAt.Add(g.settings.Interval)) {
		return g.delayUntil
	}
	return g.assignedAt.Add(g.settings.Interval)
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	g.saveUndo()
	g.Write(records.StreamsTargetEpochKind, "", nil)
	g.Write(records.StreamsEpochKind, "", nil)
	g.Write(records.StreamsTopologyKind, "", nil)
	g.dead = true
}
