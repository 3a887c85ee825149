package pages

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// TestWhatANodeLacksIsNamed: replicas that are behind, but none that are only on their way to it.
func TestWhatANodeLacksIsNamed(t *testing.T) {
	own := &admin.Status{}
	for i := range int32(7) {
		own.Unsettled = append(own.Unsettled, admin.PartitionStatus{
			Topic: "orders", Partition: i, Replicas: []int32{1, 2, 3}, InSync: []int32{1}, Adding: []int32{3},
		})
	}
	node := func(id int32) *nodeRow { return &nodeRow{NodeStatus: admin.NodeStatus{ID: id}} }
	const want = "Not in the ISR of orders-0, orders-1, orders-2, orders-3, orders-4 and 2 more"
	if got := lacks(own, node(2)); len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := lacks(own, node(3)); len(got) != 0 {
		t.Errorf("got %q for a node that is being filled", got)
	}
}
