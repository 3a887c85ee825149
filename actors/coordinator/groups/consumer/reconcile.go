package consumer

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// reconcile moves a member one step towards its target assignment.
func (g *Group) reconcile(m *member, has ownedPartitions) *member {
	switch {
	case m.ReconciledTo(g.TargetEpoch):
		return m
	case m.State == membership.Unrevoked && has.mayOwnAny(m.Revoking):
		return m // The revocation is not complete.
	case m.State == membership.Unrevoked:
		return g.step(m, m.Epoch+1, has)
	}
	return g.step(m, m.Epoch, has)
}

// step compares a member's assignment with its target. The member first revokes the partitions that it loses,
// and stays in its epoch until then. It then moves to the target epoch and gets those of its new partitions
// that are free.
//
// If the member has completed the revocation for an older target and the latest target revokes more, its
// epoch is only incremented, so that each round of revocation has its own epoch.
//
// If the member has not yet acknowledged a partition that it loses, nothing changes until it reports that
// partition as owned.
func (g *Group) step(m *member, epoch int32, has ownedPartitions) *member {
	target := g.Target.Get(m.ID)
	kept, revoking := m.Assigned.And(target), m.Assigned.Minus(target)
	if has.idle {
		revoking = revoking.And(has.owned)
	} else {
		if len(g.unacknowledged(m, has.acked)) > 0 {
			return m.withoutRevocation()
		}
		revoking = revoking.And(has.acked)
	}
	if len(revoking) > 0 {
		return m.withAssignment(epoch, membership.Unrevoked, kept, revoking)
	}
	missing := target.Minus(kept)
	free := missing.Keep(func(topic records.TopicID, index int32) bool { return g.free(topic, index, m.ID) })
	state := membership.Stable
	if free.Len() < missing.Len() {
		state = membership.Unreleased
	}
	return m.withAssignment(g.TargetEpoch, state, kept.Plus(free), nil)
}

// withoutRevocation returns the member with no pending revocation.
func (m *member) withoutRevocation() *member {
	if m.State != membership.Unrevoked {
		return m
	}
	return m.withAssignment(m.Epoch, membership.Stable, m.Assigned, nil)
}

// waits reports whether another member still owns a partition that m waits for.
func (g *Group) waits(m *member) bool {
	if m.State != membership.Unreleased {
		return false
	}
	missing := g.Target.Get(m.ID).Minus(m.Assigned)
	return missing.Keep(func(topic records.TopicID, index int32) bool {
		return !g.free(topic, index, m.ID)
	}).Len() > 0
}
