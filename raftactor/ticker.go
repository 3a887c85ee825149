package raftactor

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
)

// One ticker drives the group.Clock, which has the timers of all groups. While no timer is set, it is off.

// startTicker starts the ticker if the clock needs it.
func (h *host) startTicker(c *kit.Context) {
	if h.ticker == nil && h.clock.Running() {
		h.ticker = c.Every(group.TickEvery, tick{})
	}
}

// tick advances the clock.
func (h *host) tick() {
	if h.ticker != nil && !h.clock.Tick(h.links()) {
		h.ticker.Stop()
		h.ticker = nil
	}
}
