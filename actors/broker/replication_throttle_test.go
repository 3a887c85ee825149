package broker

import (
	"math"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestOnlyTheReplicaThatTheReconcilerAddsIsThrottled(t *testing.T) {
	const moved, byHand, follower, added = 5, 6, 2, 4
	adding := []image.ReplicaID{added << 32}
	topic := &image.Topic{Partitions: []image.Partition{
		{Group: moved, Adding: adding, Reason: image.ForBalance}, {Index: 1, Group: byHand, Adding: adding},
	}}
	set := throttledSet{partitions: map[wal.GroupID]throttledPartition{}, incoming: map[int32]int64{added: 9}}
	for _, p := range throttledPartitions(topic) {
		set.partitions[p.Group] = p
	}
	limits := &replicationThrottle{
		node: 1, moveRate: 100, slots: 4,
		image: func() *image.Image { return set.image }, brokerInt: func(string) int64 { return math.MaxInt64 },
	}
	limits.index.last.Store(&set)
	if move, throttled := limits.move(moved, added)(); !throttled || move.PerSecond != 100 || move.Incoming != 4 {
		t.Errorf("the added replica: got %+v, %t", move, throttled)
	}
	if _, throttled := limits.move(moved, follower)(); throttled {
		t.Error("an existing follower of a moving partition is throttled")
	}
	if _, throttled := limits.move(byHand, added)(); throttled {
		t.Error("a move by hand is throttled")
	}
}
