package consumer

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// leaveBy handles a heartbeat by which a member leaves, for good or, if it is static, for a while.
func (g *Group) leaveBy(r *kmsg.ConsumerGroupHeartbeatRequest, topics Topics,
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
		g.absent(m)
	} else {
		g.fence(m, topics)
	}
	response := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = &r.MemberID, r.MemberEpoch
	return response
}

// absent keeps the partitions of a static member for its successor, for one session. Those that it had to
// give back are free, since its process has ended.
func (g *Group) absent(m *member) {
	gone := *m
	gone.epoch, gone.revoking = membership.Absent, nil
	g.put(&gone)
	g.timersOf(m.id).rebalance = time.Time{}
	g.write(records.CurrentKind, m.id, records.CurrentValue(gone.current()))
}

// fence removes a member from the group. The next heartbeat of another member divides its partitions. If all
// others speak the classic protocol the group becomes a classic one.
func (g *Group) fence(m *member, topics Topics) {
	if g.canDowngrade(m, len(g.members)-1) && len(g.members) > 1 {
		g.downgrade(m, true, topics)
		return
	}
	g.erase(m)
	g.afterRemoval(topics)
}

// afterRemoval begins the epoch without the removed members. Expressions are not looked up for that.
func (g *Group) afterRemoval(topics Topics) {
	wanted := map[string]bool{}
	for _, m := range g.members {
		wanted[m.regex] = true
	}
	g.forget(wanted)
	g.touch()
	if read := g.subscribed(topics); !maps.Equal(read, g.topics) {
		g.topics = read
		g.write(records.TopicsKind, "", records.TopicsValue(inOrder(read)))
	}
	g.epoch++
	g.write(records.EpochKind, "", records.EpochValue(g.epoch))
	if len(g.members) == 0 { // there is nothing to divide, as a description says too
		g.targetEpoch = g.epoch
		g.write(records.TargetEpochKind, "", records.EpochValue(g.epoch))
	}
}

// fenceAgain is the wait before a member is fenced again whose end could not be written.
const fenceAgain = time.Second

// Tick fences those whose time is up. A group that is to become a classic one is left alone.
func (g *Group) Tick(now time.Time, topics Topics) {
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		m, t := g.members[id], g.timersOf(id)
		if g.downgraded == nil && t.over(now) {
			*t = timers{session: g.deadlines.Set(now.Add(fenceAgain))}
			g.fence(m, topics)
		}
	}
}

// over tells whether a deadline of a member has passed.
func (t *timers) over(now time.Time) bool {
	return membership.Passed(now, t.session, t.rebalance, t.join, t.sync)
}

// Sooner returns the first of the deadlines that were set since the previous call, zero if there are none. A
// caller that already has a tick for the older ones need not check all members.
func (g *Group) Sooner() time.Time { return g.deadlines.Sooner() }

// Next returns when Tick has something to do, zero if never. It looks at all members.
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

// Remove writes the records that end a group without members.
func (g *Group) Remove() {
	g.touch()
	g.tombstones()
	g.dead = true
}

// tombstones removes all records of the group.
func (g *Group) tombstones() {
	ids := slices.Sorted(maps.Keys(g.members))
	for _, kind := range []records.Kind{records.CurrentKind, records.TargetKind} {
		for _, id := range ids {
			g.write(kind, id, nil)
		}
	}
	g.write(records.TargetEpochKind, "", nil)
	for _, id := range ids {
		g.write(records.MemberKind, id, nil)
	}
	for _, expression := range slices.Sorted(maps.Keys(g.regexes)) {
		g.write(records.RegexKind, expression, nil)
	}
	g.write(records.TopicsKind, "", nil)
	g.write(records.EpochKind, "", nil)
}
