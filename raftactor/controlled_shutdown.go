package raftactor

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
)

// controlledShutdown is the Raft side of a controlled shutdown. The node transfers its leaderships before it
// stops, so that its groups need not detect a failure and hold an election. It starts with the first Resign
// and cannot be undone:
//
//  1. The host sends all peers a shutdown notice, so that they transfer no leadership to this node.
//  2. It sends group.Resign to every replica, including those that start later. Each leader transfers its
//     leadership to a voter in its ISR.
//  3. It polls the replicas, and responds with Resigned when none leads a group with other members, or at the
//     deadline. The replicas keep running until the node stops them.
type controlledShutdown struct {
	deadline time.Time
	requests []Resign
}

// shutdownCheckEvery is the time between two checks of the remaining leaderships.
const shutdownCheckEvery = 5 * time.Millisecond

func (h *host) resign(c *kit.Context, m Resign) {
	if h.controlledShutdown == nil {
		h.tellPeers(shutdownNotice)
		h.controlledShutdown = &controlledShutdown{deadline: c.Now().Add(m.Within)}
		for _, u := range kit.InOrder(h.units) {
			if u.state == Running {
				u.address.Tell(group.Resign{})
			}
		}
	}
	h.controlledShutdown.requests = append(h.controlledShutdown.requests, m)
	h.checkShutdown(c)
}

// checkShutdown responds to the Resign requests if no transferable leadership is left or the deadline has
// passed. Otherwise it schedules the next check.
func (h *host) checkShutdown(c *kit.Context) {
	if len(h.controlledShutdown.requests) == 0 {
		return
	}
	left := 0
	for _, u := range h.units {
		if view := u.status; u.state == Running && view != nil && view.View().Leads && view.View().Peers > 0 {
			left++
		}
	}
	if left > 0 && c.Now().Before(h.controlledShutdown.deadline) {
		c.After(shutdownCheckEvery, checkShutdown{})
		return
	}
	for _, m := range h.controlledShutdown.requests {
		m.ReplyTo.Tell(Resigned{Token: m.Token, Left: left})
	}
	h.controlledShutdown.requests = nil
}

// failShutdownRequests fails the waiting Resign requests when the host stops. It skips failed, the message at
// which the host panicked, which kit has refused.
func (h *host) failShutdownRequests(failed any) {
	if h.controlledShutdown == nil {
		return
	}
	refused, _ := failed.(Resign)
	for _, m := range h.controlledShutdown.requests {
		if m.Token != refused.Token || !m.ReplyTo.Equal(refused.ReplyTo) {
			m.Refuse(kit.ErrOutcomeUnknown)
		}
	}
}
