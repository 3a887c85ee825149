package raftactor

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
)

// One timer ticks all groups that are awake. A group of one replica needs no ticks, and a group with peers
// quiesces while it is idle and fully replicated. While all groups are quiescent that timer is off.

// wake starts or stops the ticks of a group. A message from an earlier incarnation is ignored.
func (h *host) wake(c *kit.Context, m group.Awake) {
	u := h.units[m.Group]
	if u == nil || u.incarnation != m.Incarnation || u.state != Running {
		return
	}
	if !m.Awake {
		h.sleep(u)
		return
	}
	if !u.awake {
		u.awake, u.tickPlace = true, len(h.awake)
		h.awake = append(h.awake, u)
	}
	if h.ticker == nil {
		h.ticker = c.Every(group.TickEvery, tick{})
	}
}

// sleep stops the ticks of a unit.
func (h *host) sleep(u *unit) {
	if !u.awake {
		return
	}
	last := h.awake[len(h.awake)-1]
	h.awake[u.tickPlace], last.tickPlace = last, u.tickPlace
	h.awake[len(h.awake)-1] = nil
	h.awake = h.awake[:len(h.awake)-1]
	u.awake = false
	if len(h.awake) == 0 {
		h.ticker.Stop()
		h.ticker = nil
	}
}

// tick passes a tick on.
func (h *host) tick() {
	for _, u := range h.awake {
		u.address.Tell(group.Tick{})
	}
}
