package consumer

import (
	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// reconcile leads a member a step towards its part of the target.
func (g *Group) reconcile(m *member, has said) *member {
	switch {
	case m.reconciledTo(g.targetEpoch):
		return m
	case m.state == membership.Unrevoked && has.keeps(m.revoking):
		return m // it still has to give partitions back
	case m.state == membership.Unrevoked:
		return g.step(m, m.epoch+1, has)
	}
	return g.step(m, m.epoch, has)
}

// step compares the partitions of a member with its target. First it has to give back those that it must not
// keep, and stays in its epoch until then. Then it moves to the epoch of the target, with the partitions that
// are free.
//
// A member that has given back the partitions for an older target, and finds that the newest one takes more,
// does not enter the newest epoch yet; its epoch rises by one, so that each round of giving back has an
// epoch.
//
// A member that is only taking over partitions that it has to give back finishes that first, and is left
// alone until it reports them.
func (g *Group) step(m *member, epoch int32, has said) *member {
	target := g.target[m.id]
	kept, revoking := m.assigned.And(target), m.assigned.Minus(target)
	if has.idle {
		revoking = revoking.And(has.owned)
	} else {
		if len(g.untaken(m, has.had)) > 0 {
			return m.untroubled()
		}
		revoking = revoking.And(has.had)
	}
	if len(revoking) > 0 {
		return m.in(epoch, membership.Unrevoked, kept, revoking)
	}
	missing := target.Minus(kept)
	free := missing.Keep(func(topic records.TopicID, index int32) bool { return g.free(topic, index, m.id) })
	state := membership.Stable
	if free.Len() < missing.Len() {
		state = membership.Unreleased
	}
	return m.in(g.targetEpoch, state, kept.Plus(free), nil)
}

// untroubled returns the member with nothing to give back.
func (m *member) untroubled() *member {
	if m.state != membership.Unrevoked {
		return m
	}
	return m.in(m.epoch, membership.Stable, m.assigned, nil)
}

// waits tells whether all partitions that a member waits for still belong to others.
func (g *Group) waits(m *member) bool {
	if m.state != membership.Unreleased {
		return false
	}
	missing := g.target[m.id].Minus(m.assigned)
	return missing.Keep(func(topic records.TopicID, index int32) bool {
		return !g.free(topic, index, m.id)
	}).Len() > 0
}
