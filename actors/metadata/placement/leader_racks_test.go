package placement_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func (c *cluster) preferRacks(topic, racks string) {
	c.do(controller.AlterConfig{Topic: topic, Changes: []controller.Change{
		{Name: kafkaconfig.LeaderRacks, Operation: controller.Set, Value: racks},
	}})
}

// expectLeaders checks that a topic is led in some racks, and that their nodes differ by at most gap leaders.
func (c *cluster) expectLeaders(topic, racks string, gap int) {
	c.Helper()
	led := map[int32]int{}
	for _, p := range c.image.Topic(topic).Partitions {
		led[p.Preferred().Broker()]++
	}
	var counts []int
	for _, broker := range c.image.Brokers() {
		if strings.Contains(racks, broker.Rack) {
			counts = append(counts, led[broker.ID])
		} else if led[broker.ID] > 0 {
			gap = -1
		}
	}
	if slices.Max(counts)-slices.Min(counts) > gap {
		c.Errorf("got the leaders %v of %s, want them even in %s", led, topic, racks)
	}
}

func TestANewTopicIsLedInItsRacks(t *testing.T) {
	c := newCluster(t, "aabbcc")
	c.do(controller.CreateTopic{Name: "t", Partitions: 12, ReplicationFactor: 3,
		Configs: map[string]*string{kafkaconfig.LeaderRacks: new("b")}})
	c.do(controller.CreatePartitions{Topic: "t", Count: 24})
	c.expectLeaders("t", "b", 0)
	if c.expectNoRisk(); len(c.settle().Moves)+c.copied > 0 {
		t.Errorf("%d replicas have moved", c.copied)
	}
}

func TestLeadersGoToTheirRacksWithoutACopy(t *testing.T) {
	c := newCluster(t, "aabbcc")
	c.settings.Automatic = false
	topic := c.create(24, 3, oneGiB)
	for _, racks := range []string{"a", "b,c"} {
		c.preferRacks(topic, racks)
		c.settle()
		c.expectLeaders(topic, racks, 2)
	}
	if c.copied > 0 {
		t.Errorf("%d replicas have moved", c.copied)
	}
}

func TestAReplicaMovesIntoThePreferredRack(t *testing.T) {
	for replicas, racks := range map[int]string{1: "aabbcc", 2: "abc", 3: "aabbccdd"} {
		c := newCluster(t, racks)
		topic := c.create(24, replicas, oneGiB)
		c.preferRacks(topic, "a")
		c.settle()
		c.expectLeaders(topic, "a", 2)
		c.expectNoRisk()
	}
}

func TestARebalanceDoesNotWaitForTheNodesOfTheRackToSettle(t *testing.T) {
	c := newCluster(t, "abc")
	c.preferRacks(c.create(3, 1, nil), "c")
	c.do(controller.Rebalance{})
	in := c.input()
	in.Nodes[3] = placement.Node{Available: true, Measured: true}
	if moves := placement.Reconcile(in).Moves; len(moves) != 2 || moves[0].To[0] != 3 || moves[1].To[0] != 3 {
		t.Errorf("got %+v", moves)
	}
}

func TestLeadersReturnAfterTheirRackWasRepaired(t *testing.T) {
	c := newCluster(t, "aabbcc")
	topic := c.create(24, 3, oneGiB)
	c.preferRacks(topic, "a")
	c.settle()
	c.down[1], c.down[2] = time.Hour, time.Hour
	c.settle()
	c.expectLeaders(topic, "b,c", 24)
	clear(c.down)
	c.settle()
	c.expectLeaders(topic, "a", 2)
}

func TestAnUnhealthyNodeGetsNoLeadersForItsRack(t *testing.T) {
	c := newCluster(t, "abc")
	topic := c.create(12, 3, nil)
	c.fitness = map[int32]placement.Fitness{1: placement.FitToFollow}
	c.preferRacks(topic, "a")
	if c.settle(); c.shares()[1].leaders != 4 {
		t.Errorf("the node has got %d leaders", c.shares()[1].leaders)
	}
}

func TestARackWithoutNodesIsNamed(t *testing.T) {
	c := newCluster(t, "abc")
	c.preferRacks(c.create(3, 3, nil), "A, b")
	if got := placement.UnknownLeaderRacks(c.image, c.input().Configs); !slices.Equal(got, []string{"A"}) {
		t.Errorf("got %q", got)
	}
}

func TestBalancingAndPreferredRacksDoNotUndoEachOther(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		c := newCluster(t, []string{"aabbcc", "aaabc", "aabbccdd"}[rng.IntN(3)])
		c.settings.MovesPerNode = 1 + rng.IntN(16)
		load := func() placement.Load {
			return placement.Load{Bytes: rng.Int64N(8*gib) >> rng.IntN(6), Traffic: rng.Int64N(8*mib) >> rng.IntN(6)}
		}
		wanted := map[string]string{}
		for range 1 + rng.IntN(4) {
			topic, racks := c.create(1+rng.IntN(30), 1+rng.IntN(3), load), []string{"", "a", "b", "a,b"}[rng.IntN(4)]
			if c.preferRacks(topic, racks); racks != "" {
				wanted[topic] = racks
			}
		}
		c.settle()
		c.join("a")
		c.settle()
		c.do(controller.Rebalance{})
		c.settle()
		for topic, racks := range wanted {
			c.expectLeaders(topic, racks, 30)
		}
		c.expectNoRisk()
	})
}
