package streams

import (
	"time"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// reconcile leads a member a step towards its part of the target. owned is what it reports, nil if it does
// not say.
func (g *Group) reconcile(m *member, owned *records.Roles) *member {
	switch {
	case m.reconciledTo(g.targetEpoch):
		return m
	case m.state == membership.Unrevoked && !released(m.revoking, owned):
		return m // it still has to give tasks back
	case m.state == membership.Unrevoked:
		return g.step(m, m.epoch+1, owned)
	}
	return g.step(m, m.epoch, owned)
}

// released tells whether a member has reported that it has none of the tasks any more.
func released(some records.Roles, owned *records.Roles) bool {
	return some.Empty() || owned != nil && some.And(*owned).Empty()
}

// step compares the tasks of a member with its target. First it has to give back those that it must not keep,
// and stays in its epoch until then. Then it moves to the epoch of the target, with the tasks that are free.
//
// A copy of a task's state that becomes the active task stays a copy until the task is free, and never has to
// be given back. Copies change between standby and warm-up tasks at once, and a member that loses an active
// task may keep a copy.
//
// A member that has given back the tasks for an older target, and finds that the newest one takes more, does
// not enter the newest epoch yet; its epoch rises by one, so that each round of giving back has an epoch. One
// that is only taking over tasks that it has to give back finishes that first.
func (g *Group) step(m *member, epoch int32, owned *records.Roles) *member {
	if len(g.untaken(m)) > 0 {
		return m.untroubled()
	}
	target, has := g.target[m.id], m.assigned
	had := has.All()
	promoted := target.Active.Minus(has.Active)
	kept := records.Roles{
		Active:  has.Active.And(target.Active),
		Standby: target.Standby.And(had).Plus(has.Standby.And(promoted)),
		Warmup:  target.Warmup.And(had).Plus(has.Warmup.And(promoted)),
	}
	revoking := records.Roles{
		Active: has.Active.Minus(target.Active), Standby: has.Standby.Minus(target.All()),
		Warmup: has.Warmup.Minus(target.All()),
	}
	if !released(revoking, owned) {
		return m.in(epoch, membership.Unrevoked, kept, revoking)
	}
	works := promoted.Keep(func(t records.Task) bool { return g.mayWork(m, t) })
	copies := func(t records.Task) bool { return g.mayCopy(m, t) }
	next := records.Roles{
		Active:  kept.Active.Plus(works),
		Standby: kept.Standby.Plus(target.Standby.Keep(copies)).Minus(works),
		Warmup:  kept.Warmup.Plus(target.Warmup.Keep(copies)).Minus(works),
	}
	state := membership.Stable
	if !next.Equal(target) {
		state = membership.Unreleased
	}
	return m.in(g.targetEpoch, state, next, records.Roles{})
}

// untroubled returns the member with nothing to give back.
func (m *member) untroubled() *member {
	if m.state != membership.Unrevoked {
		return m
	}
	return m.in(m.epoch, membership.Stable, m.assigned, records.Roles{})
}

// watchRevocation sets the deadline for a member to give tasks back, or first to take over those that others
// wait for.
func (g *Group) watchRevocation(now time.Time, before, m *member) {
	known := g.memoryOf(m.id)
	switch {
	case m.state != membership.Unrevoked && len(g.untaken(m)) == 0:
		known.rebalance = time.Time{}
	case known.rebalance.IsZero() || !m.has(before):
		known.rebalance = g.deadlines.Set(now.Add(m.rebalance))
	}
}
