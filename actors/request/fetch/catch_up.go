package fetch

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/internal/slotpool"
)

// A consumer that is far behind needs a slot for each read, so that many such consumers take only a part of
// the CPUs and the disks. Writes and the consumers at the tail need none.
//
//	the fetch                              reads
//	is of a consumer at the tail           up to its limits, for maxReadTime
//	has a slot, and no other fetch waits   the same
//	has a slot, and others wait            sharedBytes, for sharedReadTime
//	has no slot                            nothing: it is delayed, and empty after its MaxWait. The connection
//	                                       keeps its place in the queue, as a throttled client does
//	has no slot, and hardly waits          minimumBytes, since such a client takes an empty response for the
//	                                       end of the log, or repeats its fetch without a pause
const (
	sharedBytes    = 4 << 20
	sharedReadTime = 100 * time.Millisecond
	minimumBytes   = 64 << 10
	shortWait      = 100 * time.Millisecond
)

// A consumer is at the tail from when it is at most tailBytes behind, in all its partitions together, until
// it is more than lostTailBytes behind. So a short pause does not send a busy consumer to the queue.
const tailBytes, lostTailBytes = 4 << 20, 64 << 20

// catchUp is the state of a connection in the queue for slots.
type catchUp struct {
	isAtTail bool
	ticket   *slotpool.Ticket // nil unless the connection is in the queue, or has a slot
	holding  *holdings.Holding
	// isOwedTurn says that the last slot brought no response. It has passed on, and the next read needs none.
	isOwedTurn bool
}

// CatchUpSlots returns the slots of the reads that catch up.
func (s *Sessions) CatchUpSlots() *slotpool.Pool { return s.catchUps }

// slotGranted signals that a fetch has got its slot.
type slotGranted struct{}

// IsReply implements kit.Reply: the client may have left meanwhile.
func (slotGranted) IsReply() {}

// read reads the partitions of a fetch, unless that has to wait for a slot. It reports whether the fetch can
// complete.
func (a *Actor) read(c *kit.Context, w *pendingFetch) (isReady bool) {
	state, pool := &a.catchUp, a.sessions.shared.catchUps
	limit := tailBytes
	if state.isAtTail {
		limit = lostTailBytes
	}
	w.isQueued = false
	if state.isAtTail = !w.isBehindBy(limit); state.isAtTail {
		state.endTurn()
		return w.readPartitions(w.limits, maxReadTime)
	}
	bounds, readTime := w.limits, maxReadTime
	switch {
	case state.isOwedTurn || a.claimSlot(c):
		defer func() {
			state.endTurn()
			state.isOwedTurn = !isReady && w.bytes > 0 // It waits for MinBytes, and then reads the same again.
		}()
		if pool.IsContended() {
			bounds.maxBytes, readTime = min(bounds.maxBytes, sharedBytes), sharedReadTime
		}
	case w.hardlyWaits:
		state.endTurn()
		bounds.maxBytes, readTime = min(bounds.maxBytes, minimumBytes), sharedReadTime
	default:
		w.isQueued, w.bytes = true, 0
		return w.measureAll() || w.waitOver
	}
	w.minBytes = min(w.minBytes, bounds.maxBytes)
	return w.readPartitions(bounds, readTime)
}

// claimSlot enters the queue, unless the connection is in it, and reports whether it has a slot.
func (a *Actor) claimSlot(c *kit.Context) bool {
	state, pool, self := &a.catchUp, a.sessions.shared.catchUps, c.Self()
	if state.ticket == nil {
		if state.ticket = pool.TryAcquire(); state.ticket == nil {
			client := a.client.Principal + "\x00" + a.client.Host + "\x00" + a.client.ID
			state.ticket = pool.Enqueue(client, func() { self.Tell(slotGranted{}) })
		}
		state.holding = a.holdings.Hold(state.ticket.Release)
	}
	return state.ticket.IsGranted()
}

func (s *catchUp) endTurn() {
	s.holding.Release()
	s.ticket, s.holding, s.isOwedTurn = nil, nil, false
}

func (a *Actor) onSlotGranted() {
	if a.catchUp.ticket == nil || !a.catchUp.ticket.IsGranted() {
		return // A fetch has used the slot already.
	}
	isWanted := false
	for _, w := range a.waiting {
		w.reread, isWanted = w.reread || w.isQueued, isWanted || w.isQueued
	}
	if !isWanted {
		a.catchUp.endTurn()
		a.catchUp.isOwedTurn = true
	}
}

// measureAll fills in the results without records, and reports whether one of them must be sent at once.
func (w *pendingFetch) measureAll() (urgent bool) {
	for i := range w.items {
		w.items[i].measure(w.limits)
		urgent = urgent || w.items[i].result.urgent()
	}
	return urgent
}

// isBehindBy reports whether the fetch is more than so many bytes behind in all its partitions together.
func (w *pendingFetch) isBehindBy(bytes int) bool {
	for i := range w.items {
		item := &w.items[i]
		if item.replica == nil {
			continue
		}
		view := item.replica.View()
		if view == nil || item.offset >= view.End() {
			continue
		}
		if bytes -= view.Available(item.offset); w.limits.committed {
			bytes += view.Available(max(view.LastStable(), item.offset))
		}
		if bytes < 0 {
			return true
		}
	}
	return false
}
