package coordinator

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
)

// Limits of the WriteTxnMarkers requests: how many are in flight to one broker, and how many markers each
// has.
const (
	maxInflight = 4
	maxMarkers  = 1000
	maxSlow     = 64 // requests for slow partitions, to all brokers together
)

// markerBackoff paces the attempts to send a marker.
var markerBackoff = backoff.Policy{Min: 20 * time.Millisecond, Max: time.Second}

// pendingMarker is a marker that its partition has not confirmed.
type pendingMarker struct {
	marker
	attempts int
	timeouts int       // attempts that got no response
	due      time.Time // when it is tried again
	absent   bool      // this node knows no such partition
	slow     bool      // the marker is included in the count of a slow partition
}

func newPendingMarkers(markers []marker) []*pendingMarker {
	items := make([]*pendingMarker, len(markers))
	for i := range markers {
		items[i] = &pendingMarker{marker: markers[i]}
	}
	return items
}

// backOff sets the time of the marker's next attempt.
func (i *pendingMarker) backOff(now time.Time) {
	i.due = now.Add(markerBackoff.Pause(i.attempts))
	i.attempts++
}

// markerQueue tracks each unconfirmed marker, which is queued for a broker, in flight, or waiting for a
// retry. It is pure.
//
// A broker responds to WriteTxnMarkers when all partitions of the request have written their markers, so one
// stalled partition would delay the transactions of the others. A partition that fails to confirm a marker
// therefore counts as slow until it has confirmed all its markers. The markers of a slow partition are sent
// in separate requests, one at a time.
type markerQueue struct {
	queues       map[int32][]*pendingMarker // by broker
	inflight     map[int32]int              // requests in flight by broker, except those for slow partitions
	asked        map[uint64]markerRequest   // requests in flight, by token
	slow         map[transaction.TopicPartition]*slow
	slowQueue    []*slow // slow partitions with markers to send, in FIFO order
	slowInflight int     // requests in flight for slow partitions
	waiting      []*pendingMarker
	last         uint64 // last token issued

	checks   map[uint64]transaction.TopicPartition // pending existence checks at the controller, by token
	checking map[string]bool                       // topics with a pending existence check
}

// markerRequest is a WriteTxnMarkers request in flight.
type markerRequest struct {
	node  int32
	items []*pendingMarker
	age   int   // in checks; see overdue.go
	slow  *slow // the slow partition that the request is for; nil for a regular request
}

// slow is the state of a partition that has failed to confirm a marker at the first attempt.
type slow struct {
	node     int32
	count    int              // unconfirmed markers: ready, in flight or waiting
	ready    []*pendingMarker // to be sent
	inflight bool
}

func newMarkerQueue() markerQueue {
	return markerQueue{
		queues: map[int32][]*pendingMarker{}, inflight: map[int32]int{}, asked: map[uint64]markerRequest{},
		slow:   map[transaction.TopicPartition]*slow{},
		checks: map[uint64]transaction.TopicPartition{}, checking: map[string]bool{},
	}
}

// route puts items into the queues of the current leaders of their partitions. It returns the items whose
// partitions this node does not know.
func (m *markerQueue) route(now time.Time, items []*pendingMarker, leader Leader) (absent []*pendingMarker) {
	for _, one := range items {
		node, found, exists := leader(one.tp.Topic, one.tp.Partition)
		one.absent = !found || !exists
		switch {
		case one.absent:
			absent = append(absent, one)
			m.wait(now, one)
		case node == partition.NoLeader:
			m.wait(now, one)
		case m.slow[one.tp] != nil:
			p := m.markSlow(one)
			p.node, p.ready = node, append(p.ready, one)
			if len(p.ready) == 1 && !p.inflight {
				m.slowQueue = append(m.slowQueue, p)
			}
		default:
			m.queues[node] = append(m.queues[node], one)
		}
	}
	return absent
}

// markSlow marks the partition of a marker as slow and adds the marker to its count.
func (m *markerQueue) markSlow(one *pendingMarker) *slow {
	p := m.slow[one.tp]
	if p == nil {
		p = &slow{}
		m.slow[one.tp] = p
	}
	if !one.slow {
		one.slow = true
		p.count++
	}
	return p
}

// untrack removes a finished marker from the count of its slow partition. With the last marker, the partition
// stops being slow.
func (m *markerQueue) untrack(one *pendingMarker) {
	if !one.slow {
		return
	}
	if p := m.slow[one.tp]; p.count > 1 {
		p.count--
	} else {
		delete(m.slow, one.tp)
	}
}

func (m *markerQueue) wait(now time.Time, one *pendingMarker) {
	m.markSlow(one)
	one.backOff(now)
	m.waiting = append(m.waiting, one)
}

// due removes and returns the markers whose backoff has ended.
func (m *markerQueue) due(now time.Time) []*pendingMarker {
	var due []*pendingMarker
	m.waiting = slices.DeleteFunc(m.waiting, func(one *pendingMarker) bool {
		if one.due.After(now) {
			return false
		}
		due = append(due, one)
		return true
	})
	return due
}

// all returns every unconfirmed marker, in no particular order.
func (m *markerQueue) all() []*pendingMarker {
	items := slices.Clone(m.waiting)
	for _, queue := range m.queues {
		items = append(items, queue...)
	}
	for _, request := range m.asked {
		items = append(items, request.items...)
	}
	for _, partition := range m.slow {
		items = append(items, partition.ready...)
	}
	return items
}

// next returns the time of the earliest retry, or zero if no marker waits.
func (m *markerQueue) next() time.Time {
	var next time.Time
	for _, one := range m.waiting {
		if next.IsZero() || one.due.Before(next) {
			next = one.due
		}
	}
	return next
}

// take dequeues the markers of the next request to a broker. ok is false if the queue is empty or maxInflight
// requests are in flight.
func (m *markerQueue) take(node int32) (token uint64, items []*pendingMarker, ok bool) {
	queue := m.queues[node]
	if len(queue) == 0 || m.inflight[node] >= maxInflight {
		return 0, nil, false
	}
	items = queue[:min(len(queue), maxMarkers)]
	if m.queues[node] = queue[len(items):]; len(m.queues[node]) == 0 {
		delete(m.queues, node)
	}
	m.last++
	m.inflight[node]++
	m.asked[m.last] = markerRequest{node: node, items: items}
	return m.last, items, true
}

// takeSlow dequeues the next request for a slow partition. ok is false if there is none or maxSlow requests
// are in flight.
func (m *markerQueue) takeSlow() (token uint64, node int32, items []*pendingMarker, ok bool) {
	if m.slowInflight >= maxSlow || len(m.slowQueue) == 0 {
		return 0, 0, nil, false
	}
	p := m.slowQueue[0]
	m.slowQueue[0], m.slowQueue = nil, m.slowQueue[1:]
	items = p.ready[:min(len(p.ready), maxMarkers)]
	p.ready, p.inflight = p.ready[len(items):], true
	m.last++
	m.slowInflight++
	m.asked[m.last] = markerRequest{node: p.node, items: items, slow: p}
	return m.last, p.node, items, true
}

// onResponse handles the end of a request, and returns the markers that are done and those that were fenced.
// All markers that are not done are scheduled for a retry.
func (m *markerQueue) onResponse(now time.Time, token uint64, code func(*pendingMarker) protocol.Code,
) (done, fenced []*pendingMarker) {
	one, open := m.asked[token]
	if !open {
		return nil, nil
	}
	delete(m.asked, token)
	m.removeInflight(one)
	for _, i := range one.items {
		switch code(i) {
		case protocol.None, protocol.InvalidProducerEpoch, protocol.UnsupportedForMessageFormat:
			m.untrack(i)
			done = append(done, i)
		case protocol.TransactionCoordinatorFenced:
			i.attempts = 10 // with the longest wait
			fenced = append(fenced, i)
			m.wait(now, i)
		default:
			m.wait(now, i)
		}
	}
	return done, fenced
}

// removeInflight removes a request from the in-flight counts.
func (m *markerQueue) removeInflight(one markerRequest) {
	if one.slow != nil {
		one.slow.inflight = false
		if len(one.slow.ready) > 0 {
			m.slowQueue = append(m.slowQueue, one.slow)
		}
		m.slowInflight--
		return
	}
	if m.inflight[one.node]--; m.inflight[one.node] == 0 {
		delete(m.inflight, one.node)
	}
}

// gone removes and returns the waiting markers of a partition that does not exist, or of its whole topic if
// topicGone is set.
func (m *markerQueue) gone(tp transaction.TopicPartition, topicGone bool) []*pendingMarker {
	var gone []*pendingMarker
	m.waiting = slices.DeleteFunc(m.waiting, func(one *pendingMarker) bool {
		match := one.absent && (one.tp == tp || topicGone && one.tp.Topic == tp.Topic)
		if match {
			m.untrack(one)
			gone = append(gone, one)
		}
		return match
	})
	return gone
}
