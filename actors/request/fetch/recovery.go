package fetch

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
)

// onInquiry makes up for a lost timer or wake-up of a delayed fetch.
func (a *Actor) onInquiry(c *kit.Context, m request.Inquiry) {
	at := slices.IndexFunc(a.waiting, func(w *pendingFetch) bool { return w.slot == m.Slot })
	if at < 0 {
		m.Refuse(nil)
		return
	}
	w := a.waiting[at]
	delay := w.maxWait
	if w.extended {
		delay = remoteFetchTimeout
	}
	if w.checks.Overdue(delay) {
		a.onExpired(c, expired{fetch: w.number})
	}
	w.reread = w.reread || w.onlyRemote() || w.isQueued
	for index := range w.items {
		if w.items[index].outdated(w.limits) {
			w.woken = append(w.woken, index)
		}
	}
}

// outdated reports whether the partition has changed since it was last inspected.
func (i *item) outdated(l limits) bool {
	if i.replica == nil {
		return false
	}
	view, leadership := i.replica.View(), i.replica.Leadership()
	switch {
	case view == nil, leadership.Epoch != i.known.Epoch, leadership.Ready != i.known.Ready:
		return true
	case l.committed:
		return view.LastStable() != i.stable
	}
	return view.End() != i.highWatermark
}

// onReplaced runs beside the hung turn. The partitions drop the actor's waiters when they wake them.
func (a *Actor) onReplaced() {
	a.holdings.Close()
	a.sessions.shared.leaveAll(&a.sessions)
}
