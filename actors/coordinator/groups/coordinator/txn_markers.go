package coordinator

import (
	"errors"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// markers tracks the open transactions of this partition, and how far the log has been scanned for their
// transaction markers.
//
// Invariant: the marker of each entry of open or writing is at the offset next or later, and the groups have
// been notified of all markers before next.
type markers struct {
	open    map[int64]map[string]int64 // producer → groups with pending offsets → the last batch of each
	writing map[int64]int              // producer → batches that are proposed
	next    protocol.Offset
	watched bool            // a wake-up for the next scan is pending
	beyond  protocol.Offset // log end offset when the wake-up was requested
	log     coordinatorkit.LogReader
}

// errUndecided stops the scan at a marker whose producer has a batch in flight, because that batch may be
// before or after the marker.
var errUndecided = errors.New("a batch is under way")

func newMarkers() markers {
	return markers{open: map[int64]map[string]int64{}, writing: map[int64]int{}}
}

func (m *markers) idle() bool { return len(m.open) == 0 && len(m.writing) == 0 }

// from records that groups were loaded up to the offset end and have seen no later markers. The scan may move
// back, since delivering a marker twice is harmless.
func (m *markers) from(end protocol.Offset) {
	if m.idle() {
		m.next = end
	}
	m.next = min(m.next, end)
}

// begin records that a producer's batch is being proposed. end is the current log end offset.
func (m *markers) begin(producer int64, end protocol.Offset) {
	if m.idle() {
		m.next = end
	}
	m.writing[producer]++
}

// settled records that the proposal of a producer's batch has its reply.
func (m *markers) settled(producer int64) {
	if m.writing[producer]--; m.writing[producer] == 0 {
		delete(m.writing, producer)
	}
}

// opened notes that a group has pending offsets of a producer.
func (m *markers) opened(producer int64, group string, last int64) {
	if m.open[producer] == nil {
		m.open[producer] = map[string]int64{}
	}
	m.open[producer][group] = max(last, m.open[producer][group])
}

// ended takes note of a marker and returns the groups that it concerns.
func (m *markers) ended(producer, at int64) []string {
	var concerned []string
	for group, last := range kit.InOrder(m.open[producer]) {
		if last < at {
			concerned = append(concerned, group)
			delete(m.open[producer], group)
		}
	}
	if len(m.open[producer]) == 0 {
		delete(m.open, producer)
	}
	return concerned
}

// scanMarkers reads one chunk of the log before end, and notifies the groups of its markers. Unless decided
// is set, it stops at a marker whose producer has a write in flight.
func (a *Actor) scanMarkers(end protocol.Offset, decided bool) error {
	m := &a.markers
	var err error
	m.next, err = m.log.ReadChunk(a.options.Replica.View(), m.next, end, func(b batch.Batch) error {
		if !b.IsControl() {
			return nil
		}
		commit, ends := b.Ends()
		switch {
		case !ends:
		case !decided && m.writing[b.ProducerID()] > 0:
			return errUndecided
		default:
			a.end(b.ProducerID(), int64(b.BaseOffset()), commit)
		}
		return nil
	})
	return err
}

// end tells the groups how a transaction ended. A group that is being read again finds the marker in the log.
func (a *Actor) end(producer, at int64, commit bool) {
	for _, group := range a.markers.ended(producer, at) {
		if known := a.groups[group]; known != nil {
			known.address.Tell(groupactor.EndTransaction{ProducerID: producer, Commit: commit, Offset: at})
		}
	}
}

// deliverMarkersBefore notifies the groups of all markers before a batch that has just been committed, so
// that they see events in log order. All other in-flight batches come after that batch.
func (a *Actor) deliverMarkersBefore(w groupactor.Write, offset protocol.Offset) error {
	producer := w.Transaction.ProducerID
	for a.markers.next < offset {
		if err := a.scanMarkers(offset, true); err != nil {
			return err
		}
	}
	if one := a.names[w.Group.Name()]; one != nil {
		a.markers.opened(producer, one.group, int64(offset))
	}
	return nil
}

// follow searches the log for markers, and asks to be told when it grows.
func (a *Actor) follow(c *kit.Context) {
	m := &a.markers
	if m.idle() || m.watched {
		return
	}
	end := a.options.Replica.View().End()
	err := a.scanMarkers(end, false)
	switch {
	case errors.Is(err, errUndecided): // continued when the batch is answered
	case err != nil:
		c.Log().Error().Err(err).Int64("offset", int64(m.next)).
			Msg("cannot read transaction markers from __consumer_offsets; retrying")
		m.watched = true // until onOverdue
	case m.next < end:
		m.watched = true
		c.Self().Tell(followOn{})
	case !m.idle():
		m.watched, m.beyond = true, m.next
		a.options.Replica.Await(partition.Wait{Offset: m.next, ReplyTo: c.Self()})
	}
}

// catchUp tells the groups of the markers that are in the log by now: a client that was told that a
// transaction has ended must not get the offsets from before it. If it cannot read everything, follow does
// that later.
func (a *Actor) catchUp() {
	end := a.options.Replica.View().End()
	for !a.markers.idle() && a.markers.next < end {
		if a.scanMarkers(end, false) != nil {
			return
		}
	}
}

// onFollow continues the search. A wake-up without new data does not cause another wait at once.
func (a *Actor) onFollow(c *kit.Context, message any) {
	if _, woken := message.(partition.Woken); woken && a.options.Replica.View().End() <= a.markers.beyond {
		return // The replica is restarting, and onOverdue tries again.
	}
	a.markers.watched = false
	a.follow(c)
}
