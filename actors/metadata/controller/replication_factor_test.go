package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// TestReplicationIsRaised covers a cluster that cannot store the intent. Internal topics have factors of their
// own.
func TestReplicationIsRaised(t *testing.T) {
	static := map[string]string{
		kafkaconfig.DefaultReplicationFactor: "3", kafkaconfig.OffsetsReplication: "2", kafkaconfig.TransactionsReplication: "3",
	}
	w := newWorld(t, 4, static)
	for name, on := range map[string][]int32{
		"one": {1}, "two": {1, 2}, "full": {2, 3, 4}, "more": {1, 2, 3, 4}, image.OffsetsTopic: {1}, image.TransactionsTopic: {1},
	} {
		w.do(onBrokers(name, on...))
	}
	w.do(onBrokers("moving", 1))
	w.do(reassign("moving", 0, 2))
	if few := controller.BelowReplicationFactor(w.tail, 1, static); few != 5 {
		t.Errorf("%d partitions have fewer replicas, want 5", few)
	}
	raise := func() (moved []string) {
		moves := w.planner.Moves(w.tail, controller.AddReplicas{})
		for _, move := range moves {
			moved = append(moved, w.do(move).(image.PartitionsReassigned).Topic.Name)
		}
		slices.Sort(moved)
		return moved
	}
	if got := fmt.Sprint(raise()); got != "[__consumer_offsets __transaction_state one two]" {
		t.Errorf("more replicas for %s", got)
	}
	for name, want := range map[string]int{
		"one": 3, "two": 3, "full": 3, "more": 4, "moving": 1, image.OffsetsTopic: 2, image.TransactionsTopic: 3,
	} {
		p := w.tail.Topic(name).Partitions[0]
		if len(p.Target()) != want || len(p.Removing) > 0 != (name == "moving") {
			t.Errorf("%s is to be on %v", name, image.BrokersOf(p.Target()))
		}
		if p.Reassigning() {
			w.complete(name, 0)
		}
	}
	if got := fmt.Sprint(raise(), raise()); got != "[moving] []" {
		t.Errorf("asked again: %s", got)
	}
	if few := controller.BelowReplicationFactor(w.tail, 1, static); few != 0 {
		t.Errorf("%d partitions have fewer replicas still", few)
	}
}

// TestReplicationIsRaisedAsFarAsThereAreBrokers leaves out those that do not run.
func TestReplicationIsRaisedAsFarAsThereAreBrokers(t *testing.T) {
	w := newWorld(t, 3, map[string]string{kafkaconfig.DefaultReplicationFactor: "3"})
	w.do(onBrokers("one", 1))
	w.planner = w.planner.In(controller.Cluster{Alive: func(id int32) bool { return id != 3 }})
	moves := w.planner.Moves(w.tail, controller.AddReplicas{})
	if len(moves) != 1 || !slices.Equal(moves[0].Partitions[0].Brokers, []int32{1, 2}) {
		t.Errorf("got %+v", moves)
	}
}
