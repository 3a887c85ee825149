package placement_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func TestNodesThatDieOneAfterTheOtherAreRepaired(t *testing.T) {
	c := newCluster(t, "-----")
	c.create(20, 3, oneGiB)
	c.create(5, 1, nil)
	for _, id := range []int32{5, 4} {
		had := int(c.shares()[id].bytes / gib)
		c.down[id], c.copied = 14*time.Minute, 0
		if c.settle(); c.copied > 0 {
			t.Fatalf("node %d was repaired too early", id)
		}
		c.down[id] = 15 * time.Minute
		c.round()
		c.down[id] = time.Second // a new controller has not seen it for so long
		c.expectObstacle(fmt.Sprintf("1 replica on node %d, such as t22-%d, cannot move", id, id-1))
		voters, _ := placement.Voters(c.image, nil)
		if left := c.shares()[id].replicas; left != 1 || c.copied != had || len(voters) != int(id-1) {
			t.Errorf("node %d: %d replicas left, %d of %d copied, %d voters", id, left, c.copied, had, len(voters))
		}
	}
}

func TestRepairDoesNotStart(t *testing.T) {
	for obstacle, prepare := range map[string]func(*cluster){
		"2 of 5 nodes are unreachable": func(c *cluster) { c.down[4] = time.Second },
		"automatic moves are off":      func(c *cluster) { c.settings.Automatic = false },
		"[]":                           func(c *cluster) { c.do(controller.SetMaintenance{Broker: 5, On: true}) },
	} {
		c := newCluster(t, "-----")
		c.create(20, 3, oneGiB)
		c.down[5] = time.Hour
		prepare(c)
		before := c.image
		if c.expectObstacle(obstacle); c.image != before {
			t.Errorf("%s: the image has changed", obstacle)
		}
	}
}

func TestMovesAreLimitedAndACancelledDrainTakesThemBack(t *testing.T) {
	c := newCluster(t, "-----")
	c.settings.MovesPerNode = 3
	c.create(100, 3, oneGiB)
	c.do(controller.Drain{Broker: 5})
	c.round()
	c.round()
	busy := map[int32]int{}
	for _, p := range c.partitions {
		for _, id := range image.BrokersOf(p.Adding) {
			busy[id]++
		}
	}
	if len(busy) == 0 || max(busy[1], busy[2], busy[3], busy[4]) > 3 {
		t.Errorf("the nodes receive %v replicas", busy)
	}
	c.do(controller.CancelDrain{Broker: 5})
	if c.settle(); c.copied > 0 || c.shares()[5].replicas != 60 {
		t.Errorf("%d replicas were copied, and node 5 has %d", c.copied, c.shares()[5].replicas)
	}
}

// A replica leaves its group only when all others have caught up, also one that has got a new disk.
func TestDrainDoesNotWaitForALearnerThatIsDown(t *testing.T) {
	for _, one := range []struct {
		down     int32
		since    time.Duration
		learners []int32
		want     []int32
	}{
		{4, time.Second, nil, []int32{2, 3, 4}},
		{4, time.Minute, nil, []int32{2, 3, 5}},
		{2, time.Minute, nil, []int32{2, 3, 4}},
		{2, time.Minute, []int32{2}, []int32{3, 4, 5}},
	} {
		c := newCluster(t, "-----")
		topic := c.create(1, 3, func() placement.Load { return placement.Load{Learners: one.learners} })
		c.do(controller.Drain{Broker: 1})
		c.round()
		c.down[one.down] = one.since
		c.round()
		got := image.BrokersOf(c.image.Topic(topic).Partitions[0].Target())
		if slices.Sort(got); !slices.Equal(got, one.want) {
			t.Errorf("%+v: got %v", one, got)
		}
	}
}

func TestDrainKeepsItsReplicasIfTheSpareNodeIsFull(t *testing.T) {
	c := newCluster(t, "---")
	c.create(3, 3, oneGiB)
	c.join("-")
	c.disks[4] = gib / 2
	c.do(controller.Drain{Broker: 1, FewerReplicas: true})
	c.expectObstacle("3 replicas on node 1")
}

func TestDrainSaysThatItsOnlyDestinationIsDown(t *testing.T) {
	c := newCluster(t, "----")
	c.create(1, 3, oneGiB)
	c.do(controller.Drain{Broker: 1})
	c.round()
	c.down[4] = time.Minute
	c.expectObstacle("the node that is to take them is unreachable")
}

// After any history the moves end, with all replicas in different racks and no draining node left.
func TestAnyHistoryConverges(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		c, factors := newCluster(t, "abc"+layouts[rng.IntN(len(layouts))][1:]), map[string]int{}
		for range 40 {
			brokers := c.image.Brokers()
			broker := brokers[1+rng.IntN(len(brokers)-1)]
			var request any
			switch rng.IntN(10) {
			case 0, 1:
				factor := 1 + rng.IntN(3)
				factors[c.create(1+rng.IntN(12), factor, uneven(rng))] = factor
			case 2:
				c.down[broker.ID] = []time.Duration{time.Second, time.Minute, time.Hour}[rng.IntN(3)]
			case 3:
				clear(c.down)
			case 4:
				c.join(string("abc"[rng.IntN(3)]))
			case 5:
				request = controller.Drain{Broker: max(broker.ID, 4)}
			case 6:
				request = controller.CancelDrain{Broker: broker.ID}
			case 7:
				request = controller.SetMaintenance{Broker: broker.ID, On: rng.IntN(3) == 0}
			case 8:
				c.complete()
			case 9:
				c.settle()
			}
			if request != nil {
				if plan, err := c.planner.Plan(c.image, request); err == nil {
					c.image = plan.Next
				}
			}
			if !reflect.DeepEqual(placement.Reconcile(c.input()), c.round()) {
				t.Fatal("the same input gives another plan")
			}
		}
		clear(c.down)
		for _, broker := range c.image.Brokers() {
			c.do(controller.SetMaintenance{Broker: broker.ID})
		}
		if plan := c.settle(); len(plan.Moves)+len(plan.Obstacles) > 0 || c.image.Balancing() != image.NotBalancing {
			t.Errorf("work is left: %+v", plan)
		}
		c.expectNoRisk()
		for topic, p := range c.partitions {
			if len(p.Replicas) != factors[topic.Name] || p.NeedsWitness() {
				t.Errorf("%s: got %+v, want %d replicas", topic.Name, p, factors[topic.Name])
			}
		}
		for _, broker := range c.image.Brokers() {
			if broker.Lifecycle != (image.Lifecycle{}) {
				t.Errorf("node %d is %+v", broker.ID, broker.Lifecycle)
			}
		}
	})
}

func TestDrainWaitsForTheRestartOfTheOtherNodeInItsRack(t *testing.T) {
	c := newCluster(t, "aabbcc")
	c.settings.Automatic = false
	c.create(12, 3, oneGiB)
	c.create(12, 2, oneGiB)
	before := c.image.AssignedTo(6)
	c.do(controller.SetMaintenance{Broker: 6, On: true, ForRestart: true})
	c.do(controller.Drain{Broker: 5})
	if c.settle(); c.image.AssignedTo(6) != before {
		t.Errorf("the node in maintenance has %+v, want %+v", c.image.AssignedTo(6), before)
	}
	c.do(controller.SetMaintenance{Broker: 6, ForRestart: true})
	if c.settle(); c.image.Broker(5) != nil {
		t.Error("the drain has not ended")
	}
	c.expectNoRisk()
}

func TestRepairLeavesADestinationThatIsDownForMaintenance(t *testing.T) {
	c := newCluster(t, "------")
	topic := c.create(1, 3, oneGiB)
	c.down[1] = time.Hour
	c.round()
	to := c.image.Topic(topic).Partitions[0].Adding[0].Broker()
	c.do(controller.SetMaintenance{Broker: to, On: true})
	c.down[to] = time.Hour
	if c.settle(); c.shares()[1].replicas > 0 {
		t.Errorf("the repair has not ended: %+v", c.image.Topic(topic).Partitions[0])
	}
}

func TestPartitionWithoutReplicaIDsDoesNotStopADrain(t *testing.T) {
	c := newCluster(t, "----")
	topic := c.image.Topic(c.create(8, 3, oneGiB))
	topic.Partitions[0].NextAddition = 1<<16 - 1
	c.do(controller.Drain{Broker: 1})
	c.expectObstacle("1 replica on node 1")
	if left := c.shares()[1].replicas; left != 1 {
		t.Errorf("%d replicas are left, want 1", left)
	}
}
