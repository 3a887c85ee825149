package raftactor

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// reviewInterval is the time between two reviews.
const reviewInterval = time.Second

// review is the timer message for onReview.
type review struct{}

// onReview follows the recovery of failed and damaged units, and tells the peers of their condition.
func (h *host) onReview(c *kit.Context) {
	h.startTicker(c) // A group may have been replaced before it sent Awake.
	h.reviewDisks(c)
	var damage map[wal.GroupID]Damage
	if h.config.Damaged != nil {
		damage = h.config.Damaged()
	}
	var due []*unit
	for _, u := range h.units {
		u.ticks++
		if u.failures != nil || u.state == Running && (damage[u.spec.Group] != 0 || u.inRepair() ||
			u.status.Stall() != 0 || h.diskOf(u) == diskImpaired) {
			due = append(due, u)
		}
	}
	slices.SortFunc(due, func(a, b *unit) int { return cmp.Compare(a.spec.Group, b.spec.Group) })
	list := []byte{listVersion}
	for _, u := range due {
		now := h.reviewDamage(u, damage[u.spec.Group])
		if u.failures != nil {
			now = max(now, h.reviewFailures(c, u))
		}
		h.publishCondition(u, now)
		list = appendCondition(list, u, h.stateOf(u, now))
	}
	h.publishRecopies(due)
	h.sendList(list)
}
