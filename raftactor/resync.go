package raftactor

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/wal"
)

// resync makes up for lost messages, and follows the recovery of failed units. It sends nothing to a unit
// that is up to date.
func (h *host) resync(c *kit.Context) {
	h.startTicker(c)
	h.reviewDisks(c)
	h.onHealthChanged()
	if n := h.config.Network; n != nil {
		h.network.binds.Drain(c, h.onBound)
		h.network.links.Repeat(c, n.Peers, h.onUp, h.onDown)
		h.network.fetches.Resync()
		h.network.throttledFetches.Resync()
	}
	var damage map[wal.GroupID]Damage
	if h.config.Damaged != nil {
		damage = h.config.Damaged()
	}
	var due []*unit
	for _, u := range h.units {
		u.ticks++
		if u.failures != nil || u.state == Running && (u.status.NeedsCheck(u.told) ||
			damage[u.spec.Group] != 0 || u.inRepair() || u.status.Stall() != 0 || h.diskOf(u) == diskImpaired) {
			due = append(due, u)
		}
	}
	slices.SortFunc(due, func(a, b *unit) int { return cmp.Compare(a.spec.Group, b.spec.Group) })
	list := []byte{listVersion}
	for _, u := range due {
		if u.state == Running {
			resyncUnit(u)
		}
		now := h.reviewDamage(u, damage[u.spec.Group])
		if u.failures != nil {
			now = max(now, h.reviewFailures(c, u))
		}
		h.publishCondition(u, now)
		list = appendCondition(list, u, h.stateOf(u, now))
	}
	h.publishRecopies(due)
	h.sendList(list)
	for token, u := range kit.InOrder(h.removes) {
		if resync.IsDue(u.ticks) {
			h.writeTombstone(c, u, token)
		}
	}
}

func resyncUnit(u *unit) {
	if u.ticks > 1 && u.status.NeedsCheck(u.toldBefore) {
		u.address.Tell(group.Check{HostEvents: u.told})
	}
	u.toldBefore = u.told
}
