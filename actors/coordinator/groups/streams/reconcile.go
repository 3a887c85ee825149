package streams

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// reconcile moves a member one step towards its target assignment. owned holds the tasks that it reports, and
// is nil if the heartbeat omits them.
func (g *Group) reconcile(m *member, owned *records.Roles) *member {
	switch {
	case m.reconciledTo(g.targetEpoch):
		return m
	case m.state == membership.Unrevoked && !released(m.revoking, owned):
		return m // The revocation is not complete.
	case m.state == membership.Unrevoked:
		return g.step(m, m.epoch+1, owned)
	}
	return g.step(m, m.epoch, owned)
}

// released reports whether a member has reported that it has none of the tasks any more.
func released(some records.Roles, owned *records.Roles) bool {
	return some.Empty() || owned != nil && some.And(*owned).Empty()
}

// step compares a member's tasks with its target. The member first revokes the tasks that it loses, and stays
// in its epoch until then. It then moves to the target epoch and gets those of its new tasks that are free.
//
// A replica that is to become active stays a replica until the task is free, and is never revoked. A replica
// switches between standby and warm-up at once, and a member that loses an active task may keep it as a
// replica.
//
// If the member has completed the revocation for an older target and the latest target revokes more, its
// epoch is only incremented, so that each round of revocation has its own epoch. A member must acknowledge a
// task before that task is revoked.
func (g *Group) step(m *member, epoch int32, owned *records.Roles) *member {
	if len(g.unacknowledged(m)) > 0 {
		return m.withoutRevocation()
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
		return m.withAssignment(epoch, membership.Unrevoked, kept, revoking)
	}
	works := promoted.Keep(func(t records.Task) bool { return g.mayActivate(m, t) })
	replicas := func(t records.Task) bool { return g.mayReplicate(m, t) }
	next := records.Roles{
		Active:  kept.Active.Plus(works),
		Standby: kept.Standby.Plus(target.Standby.Keep(replicas)).Minus(works),
		Warmup:  kept.Warmup.Plus(target.Warmup.Keep(replicas)).Minus(works),
	}
	state := membership.Stable
	if !next.Equal(target) {
		state = membership.Unreleased
	}
	return m.withAssignment(g.targetEpoch, state, next, records.Roles{})
}

// withoutRevocation returns the member with no pending revocation.
func (m *member) withoutRevocation() *member {
	if m.state != membership.Unrevoked {
		return m
	}
	return m.withAssignment(m.epoch, membership.Stable, m.assigned, records.Roles{})
}

// watchRevocation starts or cancels a member's rebalance timeout. The timeout runs while the member has to
// revoke tasks, or has to acknowledge tasks before they can be revoked.
func (g *Group) watchRevocation(now time.Time, before, m *member) {
	known := g.volatileOf(m.id)
	switch {
	case m.state != membership.Unrevoked && len(g.unacknowledged(m)) == 0:
		known.rebalance = time.Time{}
	case known.rebalance.IsZero() || !m.sameAssignment(before):
		known.rebalance = g.SetDeadline(now.Add(m.rebalance))
	}
}

// Awaited returns the members that have yet to revoke tasks.
func (g *Group) Awaited() (awaited []evidence.Member) {
	for _, m := range g.members {
		if m.state == membership.Unrevoked && m.epoch != membership.Absent {
			awaited = append(awaited, m.identify())
		}
	}
	return awaited
}
