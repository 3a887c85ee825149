package coordinator

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Hold asks the coordinator to keep back the markers of further commits. It is answered when the markers of
// all earlier commits are written. From then until Release, each transaction of the coordinator has all of
// its commit markers or none, which is when a backup notes the ends of the partitions.
//
// Records, aborts and the decisions themselves go on. The code is CONCURRENT_TRANSACTIONS during another
// hold, and NOT_ENOUGH_REPLICAS if a partition has failed to write a marker.
type Hold struct {
	ID     uint64
	For    time.Duration                       // the hold ends after this time even without a Release
	Ignore map[transaction.TopicPartition]bool // partitions whose markers are not waited for
}

// Release ends a hold. It succeeds only if this coordinator has held the markers all the time.
type Release struct{ ID uint64 }

// Holder is the result of Hold and Release. It comes from memory, so the caller has to make sure that the
// partition has had no leader in a later epoch.
type Holder struct {
	Partition int32
	Group     uint64
	Epoch     int32
}

func (a *Actor) holder() Holder {
	return Holder{a.options.Replica.Partition, uint64(a.options.Replica.Group), int32(a.options.Epoch)}
}

// hold is a Hold in effect.
type hold struct {
	Hold
	until   time.Time
	ticket  ticket   // of the Hold; zero once it is answered
	markers []marker // the commit markers that are kept back
}

func (a *Actor) onHold(c *kit.Context, t ticket, m Hold) {
	if a.hold != nil {
		a.core.answer(t, protocol.ConcurrentTransactions, nil)
		return
	}
	a.proceed(c) // A load in this turn resumes commits that have some of their markers already.
	a.hold = &hold{Hold: m, until: c.Now().Add(m.For), ticket: t}
}

// withhold keeps back the commit markers, and returns the others. h may be nil.
func (h *hold) withhold(markers []marker) []marker {
	if h == nil {
		return markers
	}
	return slices.DeleteFunc(markers, func(m marker) bool {
		if m.commit {
			h.markers = append(h.markers, m)
		}
		return m.commit
	})
}

// checkHold answers the Hold once no commit marker is under way. It gives up at a marker that is being
// retried, so that a slow partition does not delay the commits of the others.
func (a *Actor) checkHold(c *kit.Context) {
	h := a.hold
	if h == nil || h.ticket == 0 {
		return
	}
	awaited := slices.DeleteFunc(a.markers.all(), func(m *pendingMarker) bool {
		return !m.commit || h.Ignore[m.tp]
	})
	switch {
	case len(awaited) == 0:
		a.reply([]answer{{h.ticket, protocol.None, a.holder()}})
		h.ticket = 0
	case slices.ContainsFunc(awaited, func(m *pendingMarker) bool { return m.slow }):
		a.endHold(c, protocol.NotEnoughReplicas)
	}
}

func (a *Actor) onRelease(c *kit.Context, t ticket, m Release) {
	h := a.hold
	if h != nil && h.ID == m.ID {
		a.endHold(c, protocol.RequestTimedOut)
	}
	if h == nil || h.ID != m.ID || h.ticket != 0 {
		a.core.answer(t, protocol.RequestTimedOut, nil)
		return
	}
	a.core.answer(t, protocol.None, a.holder())
}

// endHold queues the markers that were kept back. A Hold that is still unanswered fails with code.
func (a *Actor) endHold(c *kit.Context, code protocol.Code) {
	h := a.hold
	a.hold = nil
	if h.ticket != 0 {
		a.reply([]answer{{h.ticket, code, nil}})
	}
	a.route(c, newPendingMarkers(h.markers))
}
