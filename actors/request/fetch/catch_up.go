package fetch

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slotpool"
)

// A consumer that is far behind needs a slot for each read, so that many such consumers take only a part of
// the CPUs and the disks. Writes and the consumers at the tail need none.
//
//	the fetch                                reads
//	is at most tailBytes behind              up to its limits, for maxReadTime
//	has a slot, and no other fetch waits     the same
//	has a slot, and others wait              sharedBytes, for sharedReadTime
//	has no slot                              nothing: it is delayed, beyond its MaxWait by maxExtension
//	has no slot, and may wait no longer      minimumBytes, since an empty response may be taken for the end
const (
	tailBytes      = 4 << 20
	sharedBytes    = 4 << 20
	sharedReadTime = 100 * time.Millisecond
	minimumBytes   = 64 << 10
)

// CatchUpSlots returns the slots of the reads that catch up. It is no method, because those of Sessions are
// part of the supported API.
func CatchUpSlots(s *Sessions) *slotpool.Pool { return s.catchUps }

// slotGranted signals that a fetch has got its slot.
type slotGranted struct{}

// IsReply implements kit.Reply: the client may have left meanwhile.
func (slotGranted) IsReply() {}

// read reads the partitions of a fetch, unless that has to wait for a slot. It reports whether the fetch can
// complete.
func (a *Actor) read(c *kit.Context, w *pendingFetch) bool {
	if w.ticket == nil && !w.catchesUp() {
		return w.readPartitions(w.limits, maxReadTime)
	}
	if w.ticket == nil {
		a.claimSlot(c, w)
	}
	bounds, readTime := w.limits, maxReadTime
	switch granted := w.ticket.IsGranted(); {
	case !granted && !w.waitOver:
		for i := range w.items {
			w.items[i].measure(w.limits)
		}
		return false
	case !granted:
		bounds.maxBytes, readTime = min(bounds.maxBytes, minimumBytes), sharedReadTime
	case a.sessions.shared.catchUps.IsContended():
		bounds.maxBytes, readTime = min(bounds.maxBytes, sharedBytes), sharedReadTime
	}
	defer w.releaseSlot()
	w.minBytes = min(w.minBytes, bounds.maxBytes)
	return w.readPartitions(bounds, readTime)
}

func (a *Actor) claimSlot(c *kit.Context, w *pendingFetch) {
	pool, self := a.sessions.shared.catchUps, c.Self()
	if w.ticket = pool.TryAcquire(); w.ticket == nil {
		client := a.client.Principal + "\x00" + a.client.Host + "\x00" + a.client.ID
		w.ticket = pool.Enqueue(client, func() { self.Tell(slotGranted{}) })
	}
	w.ticketHolding = a.holdings.Hold(w.ticket.Release)
}

func (w *pendingFetch) releaseSlot() {
	w.ticketHolding.Release()
	w.ticket, w.ticketHolding = nil, nil
}

// isQueued reports whether the fetch waits for a slot, and has not been read.
func (w *pendingFetch) isQueued() bool { return w.ticket != nil }

// catchesUp reports whether the fetch is more than tailBytes behind in all its partitions together.
func (w *pendingFetch) catchesUp() bool {
	behind := 0
	for i := range w.items {
		item := &w.items[i]
		if item.replica == nil {
			continue
		}
		view := item.replica.View()
		if view == nil || item.offset >= view.End() {
			continue
		}
		if behind += view.Available(item.offset); w.limits.committed {
			behind -= view.Available(max(view.LastStable(), item.offset))
		}
		if behind > tailBytes {
			return true
		}
	}
	return false
}

func (a *Actor) onSlotGranted() {
	for _, w := range a.waiting {
		w.reread = w.reread || w.isQueued()
	}
}
