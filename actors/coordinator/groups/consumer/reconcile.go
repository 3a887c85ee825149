package consumer

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// reconcile moves a member one step towards its target assignment.
func (g *Group) reconcile(m *member, has ownedPartitions) *member {
	switch {
	case m.reconciledTo(g.targetEpoch):
		return m
	case m.state == membership.Unrevoked && has.mayOwnAny(m.revoking):
		return m // The revocation is not complete.
	case m.state == membership.Unrevoked:
		return g.step(m, m.epoch+1, has)
	}
	return g.step(m, m.epoch, has)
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
	target := g.target[m.id]
	kept, revoking := m.assigned.And(target), m.assigned.Minus(target)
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
	free := missing.Keep(func(topic records.TopicID, index int32) bool { return g.free(topic, index, m.id) })
	state := membership.Stable
	if free.Len() < missing.Len() {
		state = membership.Unreleased
	}
	return m.withAssignment(g.targetEpoch, state, kept.Plus(free), nil)
}

// withoutRevocation returns the member with no pending revocation.
func (m *member) withoutRevocation() *member {
	if m.state != membership.Unrevoked {
		return m
	}
	return m.withAssignment(m.epoch, membership.Stable, m.assigned, nil)
}

// waits reports whether another member still owns a partition that m waits for.
func (g *Group) waits(m *member) bool {
	if m.state != membership.Unreleased {
		return false
	}
	missing := g.target[m.id].Minus(m.assigned)
	return missing.Keep(func(topic records.TopicID, index int32) bool {
		return !g.free(topic, index, m.id)
	}).Len() > 0
}

// Awaited returns the members that have yet to revoke partitions.
func (g *Group) Awaited() (awaited []evidence.Member) {
	for _, m := range g.members {
		if m.state == membership.Unrevoked && m.epoch != membership.Absent {
			awaited = append(awaited, m.identify())
		}
	}
	return awaited
}
