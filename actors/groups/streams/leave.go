package streams

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// leaveBy handles a heartbeat by which a member leaves, for good or, if it is static, for a while.
func (g *Group) leaveBy(r *kmsg.StreamsGroupHeartbeatRequest) *Answer {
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
		g.absent(m)
	} else {
		g.fence(m)
	}
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = r.MemberID, r.MemberEpoch
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	return &Answer{StreamsGroupHeartbeatResponse: response}
}

// absent keeps the tasks of a static member for its successor, for one session. Those that it had to give
// back are free, since its process has ended.
func (g *Group) absent(m *member) {
	gone := *m
	gone.epoch, gone.revoking = membership.Absent, records.Roles{}
	g.put(&gone)
	g.memoryOf(m.id).rebalance = time.Time{}
	g.write(records.StreamsCurrentKind, m.id, records.StreamsCurrentValue(gone.current()))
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
	if len(g.members) == 0 { // there is nothing to assign, as a description says too
		g.targetEpoch = g.epoch
		g.write(records.StreamsTargetEpochKind, "", records.StreamsTargetEpochValue(g.epoch, 0))
	}
}

// fenceAgain is the wait before a member is fenced again whose end could not be written.
const fenceAgain = time.Second

// Tick fences those whose time is up, and makes the target assignment once it is time for that.
func (g *Group) Tick(now time.Time, topics Topics) {
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		if known := g.memoryOf(id); known.over(now) {
			*known = memory{session: g.deadlines.Set(now.Add(fenceAgain))}
			g.fence(g.members[id])
		}
	}
	if len(g.members) == 0 || g.topology == nil {
		return
	}
	p, err := g.planFor(g.topology, topics)
	if g.undone = err != nil; err == nil {
		g.maybeAim(now, p)
	}
}

// over tells whether a deadline of a member has passed.
func (k *memory) over(now time.Time) bool {
	return membership.Passed(now, k.session, k.rebalance)
}

// heard notes that a member lives.
func (g *Group) heard(now time.Time, id string) {
	g.memoryOf(id).session = g.deadlines.Set(now.Add(g.settings.Session))
}

// Sooner returns the first of the deadlines that were set since the previous call, zero if there are none. A
// caller that already has a tick for the older ones need not check all members.
func (g *Group) Sooner() time.Time {
	return membership.First(g.deadlines.Sooner(), g.aims())
}

// Next returns when Tick has something to do, zero if never. It looks at all members.
func (g *Group) Next() time.Time {
	next := g.aims()
	for id, known := range g.known {
		if g.members[id] == nil {
			continue // it has left, but that is not written yet
		}
		next = membership.First(next, known.session, known.rebalance)
	}
	return next
}

// aims returns when the next target is to be made, zero if none is. Where that could not be written, a
// heartbeat tries it again.
func (g *Group) aims() time.Time {
	if g.epoch <= g.targetEpoch || len(g.members) == 0 || g.undone {
		return time.Time{}
	}
	if g.aimed.IsZero() || g.begins.After(g.aimed.Add(g.settings.Interval)) {
		return g.begins
	}
	return g.aimed.Add(g.settings.Interval)
}

// Remove writes the records that end a group without members.
func (g *Group) Remove() {
	g.touch()
	g.write(records.StreamsTargetEpochKind, "", nil)
	g.write(records.StreamsEpochKind, "", nil)
	g.write(records.StreamsTopologyKind, "", nil)
	g.dead = true
}
