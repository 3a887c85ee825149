package placement_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func TestNewNodeGetsItsShareWithFewMoves(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		c := newCluster(t, "---")
		c.create(24+rng.IntN(100), 3, uneven(rng))
		c.create(50, 3, nil)
		c.join("-")
		c.settle()
		bytes, traffic := c.unevenness(bytesOf), c.unevenness(trafficOf)
		fewest := float64(c.image.PartitionCount()) * 3 / 4
		if bytes > 0.1 || traffic > 0.1 || float64(c.copied) > 1.1*fewest {
			t.Errorf("bytes %.2f and traffic %.2f from even, after %d moves for a share of %.0f",
				bytes, traffic, c.copied, fewest)
		}
	})
}

// Retention removes whole segments, so the sizes of a steady cluster go up and down, and so does its traffic.
func TestSteadyClusterMakesNoMoves(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		c, retained := newCluster(t, "----"), rng.Int64N(3)*gib
		load := func() placement.Load {
			bytes := retained + rng.Int64N(gib)
			return placement.Load{Bytes: bytes, Swing: min(bytes, gib), Traffic: 9*mib + rng.Int64N(2*mib)}
		}
		c.create(10+rng.IntN(100), 3, load)
		c.join("-")
		if c.settle(); c.copied == 0 {
			t.Fatal("the new node got nothing")
		}
		for round := range 100 {
			for _, p := range c.partitions {
				c.loads[p.Group] = load()
			}
			if plan := c.round(); len(plan.Moves) > 0 {
				t.Fatalf("round %d moves %+v", round, plan.Moves[0])
			}
		}
	})
}

func TestLeadersFollowTheTraffic(t *testing.T) {
	c := newCluster(t, "---")
	c.create(30, 3, oneGiB)
	for _, p := range c.partitions {
		if p.Preferred().Broker() == 1 {
			c.loads[p.Group] = placement.Load{Bytes: gib, Traffic: 5 * mib}
		}
	}
	in := c.input()
	if in.Observed = 0; len(placement.Reconcile(in).Moves) > 0 {
		t.Error("leaders move before the traffic is known")
	}
	if c.settle(); c.unevenness(trafficOf) > 0.1 || c.copied > 0 {
		t.Errorf("the traffic is %.2f from even, after %d moves", c.unevenness(trafficOf), c.copied)
	}
}

func TestOneLargePartitionDoesNotDisplaceTheEmptyOnes(t *testing.T) {
	c := newCluster(t, "-----")
	c.create(50, 3, nil)
	c.create(1, 3, oneGiB)
	c.do(controller.Rebalance{})
	if c.settle(); c.copied > 0 {
		t.Errorf("%d replicas moved", c.copied)
	}
}

func TestMoveByHandStaysUntilARebalance(t *testing.T) {
	c := newCluster(t, "aabbcc")
	topic := c.create(12, 3, oneGiB)
	for index := range int32(12) {
		c.do(controller.ReassignPartition{Topic: topic, Partition: index, Brokers: []int32{1, 2, 3}})
	}
	c.settle()
	c.do(controller.Rebalance{KeepManual: true})
	c.settle()
	if risks := placement.RackRisks(c.image); len(risks) != 1 || risks[0].Pinned != 12 || c.shares()[1].leaders != 12 {
		t.Errorf("got %+v, and node 1 has %+v", risks, c.shares()[1])
	}
	c.do(controller.Rebalance{})
	c.settle()
	c.expectNoRisk()
}

func TestFullDiskIsRelievedAndNotFilledAgain(t *testing.T) {
	c := newCluster(t, "aabbcc")
	c.create(90, 3, oneGiB)
	c.disks = map[int32]int64{1: 46 * gib, 2: 200 * gib, 3: 50 * gib, 4: 60 * gib, 5: 200 * gib, 6: 200 * gib}
	c.expectObstacle("the disk of node 3 stays 90 % full")
	c.expectNoRisk()
	c.do(controller.Rebalance{})
	if c.settle(); c.shares()[1].replicas != 36 || c.copied != 9 {
		t.Errorf("node 1 has %d GiB of 46, after %d moves", c.shares()[1].replicas, c.copied)
	}
}

func TestNewNodeTakesItsShareIfAllDisksAreEquallyFull(t *testing.T) {
	c := newCluster(t, "---")
	c.create(24, 3, nil)
	c.join("-")
	in := c.input()
	for id, node := range in.Nodes {
		node.Disk = placement.Disk{Total: 100 * gib, Free: 10 * gib}
		in.Nodes[id] = node
	}
	if moves := placement.Reconcile(in).Moves; len(moves) != 18 {
		t.Errorf("got %d moves, want 18", len(moves))
	}
}

func TestThirdNodeGetsReplicasOfPartitionsWithTwo(t *testing.T) {
	c := newCluster(t, "--")
	c.create(30, 2, oneGiB)
	c.join("-")
	if c.settle(); c.shares()[3].replicas != 20 || c.image.AssignedTo(1) != (image.Assigned{Replicas: 20, Witnesses: 10}) {
		t.Errorf("node 3 has %+v, and node 1 %+v", c.shares()[3], c.image.AssignedTo(1))
	}
}

// A move may help only after an earlier one of its plan, which the limit of a node can hold back.
func TestBalancingEndsIfOnlySomeMovesOfAPlanStart(t *testing.T) {
	balances := func(t *testing.T, rng *rand.Rand) {
		c := newCluster(t, "abcab")
		c.settings.MovesPerNode = 1
		load := func() placement.Load { return placement.Load{Bytes: rng.Int64N(gib) >> rng.IntN(6)} }
		c.create(7, 3, load)
		c.create(2, 2, load)
		c.do(controller.Rebalance{})
		c.settle()
	}
	for _, seed := range []uint64{494, 1342, 6084} { // these have plans with such moves
		balances(t, rand.New(rand.NewPCG(seed, 0)))
	}
	eachSeed(t, balances)
}

func TestBalancingEndsAlthoughTheSourceOfAMoveHasDied(t *testing.T) {
	c := newCluster(t, "---")
	c.create(24, 1, oneGiB)
	c.join("-")
	c.round()
	c.down[1] = time.Hour
	if c.settle(); c.image.Balancing() != image.NotBalancing {
		t.Error("the balancing has not ended")
	}
}

// Clients pause while their partition moves, so the traffic of a few seconds is uneven under an even load.
func TestTrafficOfAFewSecondsDoesNotMakeTheLeadersUneven(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		c := newCluster(t, "---")
		c.observed = 4 * time.Second
		c.create(50, 3, func() placement.Load { return placement.Load{Bytes: mib, Traffic: mib + rng.Int64N(2*mib)} })
		c.join("-")
		c.settle()
		for id, share := range c.shares() {
			if share.leaders != 12 && share.leaders != 13 {
				t.Errorf("node %d leads %d of 50 partitions", id, share.leaders)
			}
		}
	})
}
