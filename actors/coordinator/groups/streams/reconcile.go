package streams

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// reconcile moves a member one step towards its target assignment. owned holds the tasks that it reports, and
// is nil if the heartbeat omits them.
func (g *Group) reconcile(m *member, owned *records.Roles) *member {
	switch {
	case m.ReconciledTo(g.TargetEpoch):
		return m
	case m.State == membership.Unrevoked && !released(m.Revoking, owned):
		return m // The revocation is not complete.
	case m.State == membership.Unrevoked:
		return g.step(m, m.Epoch+1, owned)
	}
	return g.step(m, m.Epoch, owned)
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
	target, has := g.Target.Get(m.ID), m.Assigned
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
	return m.withAssignment(g.TargetEpoch, state, next, records.Roles{})
}

// withoutRevocation returns the member with no pending revocation.
func (m *member) withoutRevocation() *member {
	if m.State != membership.Unrevoked {
		return m
	}
	return m.withAssignment(m.Epoch, membership.Stable, m.Assigned, records.Roles{})
}
