package broker

import (
	"math"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/raftactor/throttle"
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

func TestWithoutASettingRepairsAreFasterThanBalancing(t *testing.T) {
	const repaired, balanced, added = 5, 6, 4
	adding := []image.ReplicaID{added << 32}
	topic := &image.Topic{Partitions: []image.Partition{
		{Group: repaired, Adding: adding, Reason: image.ForRepair},
		{Index: 1, Group: balanced, Adding: adding, Reason: image.ForBalance},
	}}
	set := throttledSet{partitions: map[wal.GroupID]throttledPartition{}}
	for _, p := range throttledPartitions(topic) {
		set.partitions[p.Group] = p
	}
	limits := &replicationThrottle{
		node: 1, slots: 4, adaptive: &throttle.Adaptive{Self: 1, Max: 512 << 20},
		image: func() *image.Image { return set.image }, brokerInt: func(string) int64 { return math.MaxInt64 },
	}
	limits.index.last.Store(&set)
	plan := &reconciler.Report{BytesLeft: 1 << 40, RunningByReason: map[string]int{"repair": 1, "balance": 1}}
	for _, node := range []int32{1, added} {
		limits.adaptive.Observe(time.Unix(1, 0), node, throttle.Load{Limit: 512 << 20}, moveBacklog(plan))
	}
	repair, _ := limits.move(repaired, added)()
	balance, throttled := limits.move(balanced, added)()
	if !throttled || balance.Receiver != throttle.MinMoveRate || repair.Receiver <= balance.Receiver {
		t.Errorf("got %+v for the repair and %+v for balancing", repair, balance)
	}
}
