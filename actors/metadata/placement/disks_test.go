package placement_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

// failedDisk is the result of diskOf for a replica whose disk has failed.
const failedDisk = -1

// inputWithDisks gives each node disks of some sizes. diskOf says where a replica is.
func (c *cluster) inputWithDisks(sizes func(node int32) []int64, diskOf func(node int32, p image.Partition) int) placement.Input {
	in := c.input()
	for id, node := range in.Nodes {
		for at, size := range sizes(id) {
			node.Disks = append(node.Disks, placement.Disk{Path: fmt.Sprint("/d", at), Total: size, Free: size, Reserve: size / 100})
		}
		in.Nodes[id] = node
	}
	loads := map[wal.GroupID]placement.Load{}
	in.Offline, in.Load = map[placement.Replica]time.Duration{}, func(group wal.GroupID) placement.Load { return loads[group] }
	in.DiskFailed = func(wal.GroupID, uint64) bool { return true }
	for _, p := range c.partitions {
		load := c.loads[p.Group]
		for _, replica := range p.Replicas {
			node := replica.Broker()
			at := diskOf(node, p)
			if at == failedDisk {
				in.Offline[placement.Replica{Group: p.Group, ID: replica}] = time.Hour
				load.Leader = slices.DeleteFunc(p.Brokers(), func(id int32) bool { return id == node })[0]
				continue
			}
			disk := &in.Nodes[node].Disks[at]
			disk.Free, disk.Replicas = disk.Free-load.Bytes, disk.Replicas+load.Bytes
			load.Places = append(load.Places, placement.Place{Node: node, Disk: uint16(at), To: uint16(at)})
		}
		loads[p.Group] = load
	}
	return in
}

func disksOf(sizes ...int64) func(int32) []int64 { return func(int32) []int64 { return sizes } }

func sized(bytes int64) func() placement.Load {
	return func() placement.Load { return placement.Load{Bytes: bytes} }
}

func expectText(t *testing.T, plan placement.Plan, want string) {
	t.Helper()
	if got := fmt.Sprint(plan.Obstacles); !strings.Contains(got, want) {
		t.Errorf("got the obstacles %s, want %q", got, want)
	}
}

func TestRenewalsTakeWhatFitsAndTheRestWaits(t *testing.T) {
	c := newCluster(t, "---")
	c.create(8, 3, sized(14*gib))
	plan := placement.Reconcile(c.inputWithDisks(func(node int32) []int64 {
		if node == 3 {
			return []int64{100 * gib}
		}
		return []int64{1000 * gib}
	}, func(node int32, p image.Partition) int {
		if node == 3 && p.Index%2 == 1 {
			return failedDisk
		}
		return 0
	}))
	if len(plan.Moves) != 2 || plan.Moves[0].Kind != placement.Renewal {
		t.Errorf("got %+v, want two renewals, which take the disk from 56 to 84 %%", plan.Moves)
	}
	expectText(t, plan, "2 offline replicas on node 3, such as t2-7, cannot be replaced: they wait for room")
	reserved := 0
	for _, arrival := range plan.Arrivals[3] {
		if arrival.Bytes == 14*gib && arrival.Disk == "/d0" {
			reserved++
		}
	}
	if len(plan.Arrivals[3]) != 4 || reserved != 2 {
		t.Errorf("got the arrivals %v", plan.Arrivals)
	}
}

func TestARenewedReplicaKeepsItsRoomWhileNoLeaderNamesItAsALearner(t *testing.T) {
	c := newCluster(t, "---")
	c.create(3, 3, sized(35*gib))
	in := c.inputWithDisks(func(node int32) []int64 {
		return []int64{map[bool]int64{true: 100 * gib, false: 1000 * gib}[node == 3]}
	}, func(node int32, p image.Partition) int {
		if node == 3 && p.Index > 0 {
			return failedDisk
		}
		return 0
	})
	var renewed wal.GroupID
	for _, p := range c.partitions {
		if p.Index == 1 {
			renewed = p.Group
		}
	}
	maps.DeleteFunc(in.Offline, func(replica placement.Replica, _ time.Duration) bool { return replica.Group == renewed })
	in.DiskFailed = func(group wal.GroupID, _ uint64) bool { return group != renewed }
	if plan := placement.Reconcile(in); len(plan.Moves) != 0 {
		t.Errorf("got %+v, which takes the disk from 70 to 105 %%", plan.Moves)
	}
}

func TestARepairChecksEachDiskAndNotTheirSum(t *testing.T) {
	c := newCluster(t, "---")
	c.create(7, 3, sized(30*gib))
	c.join("-")
	c.down[1] = time.Hour
	plan := placement.Reconcile(c.inputWithDisks(func(node int32) []int64 {
		if node == 4 {
			return []int64{100 * gib, 50 * gib, 30 * gib, 30 * gib}
		}
		return []int64{1000 * gib}
	}, func(int32, image.Partition) int { return 0 }))
	onDisks := map[string]int{}
	for _, arrival := range plan.Arrivals[4] {
		onDisks[arrival.Disk]++
	}
	if got := fmt.Sprint(onDisks); got != "map[/d0:2 /d1:1]" || len(plan.Moves) != 3 {
		t.Errorf("got %d moves, to %s", len(plan.Moves), got)
	}
	expectText(t, plan, "4 replicas on node 1")
	expectText(t, plan, "they wait for room")
}

func TestARepairLeavesRoomForWritesOnASingleDisk(t *testing.T) {
	c := newCluster(t, "---")
	c.create(100, 3, sized(gib))
	c.join("-")
	c.down[1], c.disks[4] = time.Hour, 100*gib
	if c.expectObstacle("they wait for room"); c.shares()[4].replicas != 90 {
		t.Errorf("the disk has got %d of 100 GiB", c.shares()[4].replicas)
	}
}

func TestNothingIsCopiedToANodeWhoseDisksAreUnknown(t *testing.T) {
	c := newCluster(t, "---")
	c.create(6, 3, sized(gib))
	c.join("-")
	c.down[1] = time.Hour
	in := c.input()
	in.Nodes[4] = placement.Node{Available: true, For: time.Hour}
	if moves := placement.Reconcile(in).Moves; len(moves) != 6 || slices.ContainsFunc(moves, func(move placement.Move) bool { return move.Start }) {
		t.Errorf("got %+v, want six moves that wait", moves)
	}
}

func TestAMoveBetweenShardsKeepsItsSpaceFromARepair(t *testing.T) {
	c := newCluster(t, "---")
	c.create(3, 3, sized(28*gib))
	in := c.inputWithDisks(disksOf(100*gib), func(node int32, p image.Partition) int {
		if node == 3 && p.Index == 2 {
			return failedDisk
		}
		return 0
	})
	if moves := placement.Reconcile(in).Moves; len(moves) != 1 {
		t.Fatalf("got %+v, want a renewal", moves)
	}
	places := in.Load(c.image.Topic("t2").Partitions[0].Group).Places
	places[slices.IndexFunc(places, func(place placement.Place) bool { return place.Node == 3 })].Moving = true
	expectText(t, placement.Reconcile(in), "they wait for room")
}

func TestAFullDiskIsRelievedInsideItsNodeFirst(t *testing.T) {
	c := newCluster(t, "--")
	c.create(18, 1, sized(10*gib))
	c.join("-")
	first := func(int32, image.Partition) int { return 0 }
	forDisk := func(plan placement.Plan) int {
		return len(slices.DeleteFunc(plan.Moves, func(move placement.Move) bool { return move.Reason != image.ForDisk }))
	}
	if plan := placement.Reconcile(c.inputWithDisks(disksOf(100*gib, 100*gib), first)); forDisk(plan)+len(plan.Obstacles) > 0 {
		t.Errorf("got %+v although the nodes have empty disks", plan)
	}
	in := c.inputWithDisks(disksOf(100*gib, 10*gib), first)
	if plan := placement.Reconcile(in); forDisk(plan) != 2 {
		t.Errorf("got %+v, want one replica of each full node to go to node 3", plan)
	}
	in.Automatic = false
	expectText(t, placement.Reconcile(in), "the disk /d0 of node 1 stays 90 % full, because automatic moves are off")
}

func TestAReplicaThatIsPinnedToItsDiskStaysOnItsNode(t *testing.T) {
	c := newCluster(t, "-")
	c.create(9, 1, sized(10*gib))
	c.join("-")
	in := c.inputWithDisks(disksOf(100*gib, 100*gib), func(int32, image.Partition) int { return 0 })
	for _, p := range c.partitions {
		in.Load(p.Group).Places[0].Mobility = placement.Pinned
	}
	plan := placement.Reconcile(in)
	if expectText(t, plan, "placed there by hand (9)"); len(plan.Moves) > 0 {
		t.Errorf("got %+v", plan.Moves)
	}
}

func TestARebalanceWaitsForTheMovesInsideNodes(t *testing.T) {
	c := newCluster(t, "---")
	c.do(controller.Rebalance{})
	in := c.input()
	node := in.Nodes[2]
	node.Rearranging = true
	if in.Nodes[2] = node; placement.Reconcile(in).Findings != nil {
		t.Error("the rebalance has ended")
	}
	if c.settle(); c.image.Balancing() != image.NotBalancing {
		t.Error("the rebalance does not end")
	}
}

// BenchmarkDisks plans for 100 nodes with 100,000 replicas, whose space is one disk or eight. "inside" is what
// each of the nodes with eight disks plans for itself.
func BenchmarkDisks(b *testing.B) {
	c, load := newCluster(b, strings.Repeat("abcd", 25)), uneven(rand.New(rand.NewPCG(1, 0)))
	for range 167 {
		c.create(200, 3, load)
	}
	c.settle()
	steady := c.image
	for _, change := range []struct {
		name  string
		apply func()
	}{{"steady", func() {}}, {"repair", func() { c.down[1] = time.Hour }}, {"join", func() { c.join("a") }}} {
		c.image = steady
		clear(c.down)
		change.apply()
		for id := range c.shares() {
			c.disks[id] = 8000 * gib
		}
		eight := c.inputWithDisks(disksOf(slices.Repeat([]int64{1000 * gib}, 8)...),
			func(node int32, p image.Partition) int { return int((uint64(p.Group) * 0x9e3779b97f4a7c15) >> 61) })
		for at, in := range []placement.Input{c.input(), eight} {
			b.Run(fmt.Sprint(change.name, "/disks=", 1+7*at), func(b *testing.B) {
				for b.Loop() {
					placement.Reconcile(in)
				}
			})
		}
	}
	b.Run("inside", func(b *testing.B) {
		m := newMachine(b, 1, slices.Repeat([]int64{1000}, 8)...)
		m.create(1000, 3*gib, mib)
		for b.Loop() {
			m.planner().Improve(16, false)
		}
	})
}
