package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Internal topics have factors of their own.
func TestPartitionsBelowTheirFactorAreCounted(t *testing.T) {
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
}
