package coordinator

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/protocol"
)

// A partition that cannot write holds up the request it is in, once. From then on its markers travel alone,
// and those of other partitions are not kept waiting by it.
func TestSlowPartitionHoldsUpNobodyElse(t *testing.T) {
	m, now := newMarkerQueue(), time.UnixMilli(1000)
	stuck, fine := transaction.TopicPartition{Topic: "stuck"}, transaction.TopicPartition{Topic: "fine"}
	leader := func(string, int32) (int32, bool, bool) { return 1, true, true }
	markers := func(partitions ...transaction.TopicPartition) (items []*pendingMarker) {
		for _, tp := range partitions {
			items = append(items, &pendingMarker{marker: marker{id: "id", tp: tp}})
		}
		return items
	}
	m.route(now, markers(stuck, fine), leader)
	token, items, ok := m.take(1)
	if !ok || len(items) != 2 {
		t.Fatalf("got %d markers in the first request, want both", len(items))
	}
	// No answer comes in time.
	m.onResponse(now, token, func(*pendingMarker) protocol.Code { return protocol.RequestTimedOut })
	now = now.Add(markerBackoff.Max)
	m.route(now, m.due(now), leader)
	tokens := map[transaction.TopicPartition]uint64{}
	for range 2 {
		token, node, items, ok := m.takeSlow()
		if !ok || node != 1 || len(items) != 1 {
			t.Fatalf("got %d markers, want each partition by itself", len(items))
		}
		tokens[items[0].tp] = token
	}
	none := func(*pendingMarker) protocol.Code { return protocol.None }
	if done, _ := m.onResponse(now, tokens[fine], none); len(done) != 1 || done[0].tp != fine {
		t.Errorf("got %v done, want the marker of the partition that works", done)
	}
	// The next transaction has both partitions again: one marker goes at once, the other waits its turn.
	m.route(now, markers(stuck, fine), leader)
	if _, items, ok := m.take(1); !ok || len(items) != 1 || items[0].tp != fine {
		t.Errorf("got %+v, want the marker of the partition that works alone", items)
	}
	if _, _, _, ok := m.takeSlow(); ok {
		t.Error("got a second request for a slow partition while the first is on its way")
	}
	if done, _ := m.onResponse(now, tokens[stuck], none); len(done) != 1 {
		t.Errorf("got %v done", done)
	}
	token, _, items, ok = m.takeSlow()
	if !ok || len(items) != 1 || items[0].tp != stuck {
		t.Fatalf("got %+v, want the next marker of the slow partition", items)
	}
	m.onResponse(now, token, none)
	if len(m.slow) != 0 || m.slowInflight != 0 {
		t.Errorf("%d partitions are slow and %d requests on their way, want none", len(m.slow), m.slowInflight)
	}
}

// TestSlowPartitionsTakeTurns: whoever has waited longest is next. One after which nothing else is to be sent
// leaves the line.
func TestSlowPartitionsTakeTurns(t *testing.T) {
	m, now := newMarkerQueue(), time.UnixMilli(1000)
	leader := func(string, int32) (int32, bool, bool) { return 1, true, true }
	const count = 8
	route := func() {
		for index := range int32(count) {
			tp := transaction.TopicPartition{Topic: "slow", Partition: index}
			m.route(now, []*pendingMarker{{marker: marker{id: "id", tp: tp}}}, leader)
		}
	}
	route()
	token, _, _ := m.take(1)
	m.onResponse(now, token, func(*pendingMarker) protocol.Code { return protocol.RequestTimedOut })
	now = now.Add(markerBackoff.Max)
	m.route(now, m.due(now), leader)
	for round := range 2 {
		var tokens []uint64
		for want := range int32(count) {
			token, _, items, ok := m.takeSlow()
			if !ok || items[0].tp.Partition != want {
				t.Fatalf("round %d: got %+v, want partition %d", round, items, want)
			}
			tokens = append(tokens, token)
		}
		if round == 0 {
			route() // behind those on their way
		}
		for _, token := range tokens {
			m.onResponse(now, token, func(*pendingMarker) protocol.Code { return protocol.None })
		}
	}
	if _, _, _, ok := m.takeSlow(); ok || len(m.slow) > 0 || len(m.slowQueue) > 0 {
		t.Errorf("got %d slow partitions and %d in line, want none", len(m.slow), len(m.slowQueue))
	}
}
