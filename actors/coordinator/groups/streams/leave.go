package streams

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// leaveByHeartbeat handles a heartbeat by which a member leaves, permanently (epoch -1) or, if it is static,
// temporarily (epoch -2).
func (g *Group) leaveByHeartbeat(r *kmsg.StreamsGroupHeartbeatRequest) *Answer {
	if err := g.LeaveByHeartbeat(r.MemberID, r.InstanceID, r.MemberEpoch, g.fence); err != nil {
		return Refused(err)
	}
	if r.ShutdownApplication && g.shutdown == "" {
		g.shutdown = r.MemberID
	}
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = r.MemberID, r.MemberEpoch
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	return &Answer{StreamsGroupHeartbeatResponse: response}
}

// fence removes a member from the group and begins the next epoch, whose target comes with the next heartbeat
// or tick.
func (g *Group) fence(m *member) {
	if m.endpoint != nil {
		g.endpoints++
	}
	g.Erase(m)
	g.GroupEpoch++
	g.writeEpoch()
	if g.Size() == 0 { // An empty group needs no assignment.
		g.TargetEpoch = g.GroupEpoch
		g.Write(records.StreamsTargetEpochKind, "", records.StreamsTargetEpochValue(g.GroupEpoch, 0))
	}
}

// Tick fences the members with an expired deadline, and computes the target assignment if it is due.
func (g *Group) Tick(now time.Time, topics Topics) {
	for m := range g.Expired(now) {
		g.fence(m)
	}
	if g.Size() == 0 || g.topology == nil {
		return
	}
	p, err := g.planFor(g.topology, topics)
	if g.undone = err != nil; err == nil {
		g.maybeUpdateTarget(now, p)
	}
}

// NextNewDeadline returns the earliest deadline that was set since the previous call, or zero if there is
// none. A caller that has already scheduled a tick for the older deadlines uses it to avoid scanning all
// members.
func (g *Group) NextNewDeadline() time.Time {
	return membership.First(g.base.NextNewDeadline(), g.nextAssignment())
}

// Next returns the time at which Tick is next due, or zero if there is no deadline. It scans all members.
func (g *Group) Next() time.Time { return membership.First(g.base.Next(), g.nextAssignment()) }

// nextAssignment returns when the next target assignment is due, or zero if none is. After a failed write it
// returns zero, and a heartbeat retries.
func (g *Group) nextAssignment() time.Time {
	if g.GroupEpoch <= g.TargetEpoch || g.Size() == 0 || g.undone {
		return time.Time{}
	}
	if g.assignedAt.IsZero() || g.delayUntil.After(g.assignedAt.Add(g.settings.Interval)) {
		return g.delayUntil
	}
	return g.assignedAt.Add(g.settings.Interval)
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	g.Write(records.StreamsTargetEpochKind, "", nil)
	g.Write(records.StreamsEpochKind, "", nil)
	g.Write(records.StreamsTopologyKind, "", nil)
	g.Removed = true
}
