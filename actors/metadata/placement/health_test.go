package placement_test

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func (c *cluster) takeOffline(p image.Partition, id image.ReplicaID, period time.Duration) {
	c.offline = map[placement.Replica]time.Duration{{Group: p.Group, ID: id}: period}
}

func TestOfflineMemberIsReplacedAfterTheDelay(t *testing.T) {
	for _, test := range []struct{ replicas, member int }{{3, 1}, {2, 1}, {2, 2}} {
		c := newCluster(t, "----")
		name := c.create(1, test.replicas, nil)
		before := c.image.Topic(name).Partitions[0]
		sick := slices.Concat(before.Replicas, before.Witnesses())[test.member]
		c.takeOffline(before, sick, time.Minute)
		c.expectObstacle("repair_after has not passed")
		c.takeOffline(before, sick, time.Hour)
		plan := c.settle()
		after := c.image.Topic(name).Partitions[0]
		members := image.BrokersOf(slices.Concat(after.Replicas, after.Witnesses()))
		if len(members) != 3 || slices.Contains(members, sick.Broker()) || len(plan.Obstacles) > 0 {
			t.Errorf("%+v: got the members %v and the obstacles %v", test, members, plan.Obstacles)
		}
	}
}

func TestOfflineReplicaThatStaysIsAnObstacle(t *testing.T) {
	for replicas, want := range map[int]string{1: "no leader", 2: "no other node", 3: "no other node"} {
		c := newCluster(t, "---")
		name := c.create(1, replicas, nil)
		first := c.image.Topic(name).Partitions[0]
		c.takeOffline(first, first.Replicas[replicas-1], time.Hour)
		if c.expectObstacle(want); c.copied > 0 {
			t.Errorf("%d replicas: %d were copied", replicas, c.copied)
		}
	}
}

func TestNewPartitionsAvoidSickNodes(t *testing.T) {
	for _, fitness := range []placement.Fitness{placement.Impaired, placement.Stalled} {
		for racks, want := range map[string]int64{"---": 12, "----": 0} {
			c := newCluster(t, racks)
			c.fitness = map[int32]placement.Fitness{2: fitness}
			c.create(12, 3, nil)
			c.settle()
			if got := c.shares()[2]; got.replicas != want || got.leaders != 0 {
				t.Errorf("fitness %d among %d nodes: got %+v, want %d followers", fitness, len(racks), got, want)
			}
		}
	}
}

func TestRepairAvoidsAnImpairedNode(t *testing.T) {
	c := newCluster(t, "---")
	c.create(6, 3, nil)
	c.join("--")
	c.fitness, c.down[1] = map[int32]placement.Fitness{1: placement.Stalled, 4: placement.Impaired}, time.Hour
	c.settle()
	if got := c.shares()[5].replicas; got != 6 {
		t.Errorf("the healthy node got %d replicas, want 6", got)
	}
}
