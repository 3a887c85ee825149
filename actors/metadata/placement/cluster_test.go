package placement_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	mib = 1 << 20
	gib = 1 << 30
)

// cluster runs plans through the real controller. A move completes if its Raft group could complete it.
type cluster struct {
	testing.TB
	planner  *controller.Planner
	image    *image.Image
	down     map[int32]time.Duration
	fitness  map[int32]placement.Fitness
	offline  map[placement.Replica]time.Duration
	disks    map[int32]int64
	loads    map[wal.GroupID]placement.Load
	settings placement.Settings
	observed time.Duration
	last     int32
	copied   int // replicas
}

// newCluster has a broker for each letter, which names its rack. A dash stands for no rack.
func newCluster(t testing.TB, racks string) *cluster {
	planner, err := controller.NewPlanner(1, unconfigured, rand.NewChaCha8([32]byte{}))
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{
		TB: t, image: image.New(), down: map[int32]time.Duration{}, disks: map[int32]int64{},
		loads: map[wal.GroupID]placement.Load{}, observed: time.Hour,
		settings: placement.Settings{Automatic: true, RepairAfter: 15 * time.Minute, DiskPercent: 80, MovesPerNode: 16},
	}
	c.planner = planner.In(controller.Cluster{
		Alive: c.up, Fitness: func(id int32) placement.Fitness { return c.fitness[id] },
	})
	c.do(controller.FormCluster{ClusterID: "c"})
	c.join(racks)
	return c
}

// eachSeed runs a test with the seeds from 1 to 30, or to $SEEDS.
func eachSeed(t *testing.T, test func(*testing.T, *rand.Rand)) {
	seeds, _ := strconv.Atoi(os.Getenv("SEEDS"))
	for seed := range uint64(max(seeds, 30)) {
		t.Run(fmt.Sprint("seed ", seed+1), func(t *testing.T) { test(t, rand.New(rand.NewPCG(seed+1, 0))) })
	}
}

func (c *cluster) up(id int32) bool { return c.down[id] == 0 }

func (c *cluster) do(request any) {
	c.Helper()
	plan, err := c.planner.Plan(c.image, request)
	if err != nil {
		c.Fatalf("%T: %v", request, err)
	}
	c.image = plan.Next
}

func (c *cluster) register(id int32, rack rune) {
	c.do(controller.RegisterBroker{ID: id, Rack: strings.Trim(string(rack), "-"), Features: features.Registered()})
}

func (c *cluster) join(racks string) {
	for _, rack := range racks {
		c.last++
		c.register(c.last, rack)
	}
}

// create adds a topic whose partitions have the given load, and returns its name. load may be nil.
func (c *cluster) create(partitions, replicas int, load func() placement.Load) string {
	name := fmt.Sprint("t", c.image.NextGroup())
	c.do(controller.CreateTopic{Name: name, Partitions: int32(partitions), ReplicationFactor: int16(replicas)})
	for _, p := range c.image.Topic(name).Partitions {
		if load != nil {
			c.loads[p.Group] = load()
		}
	}
	return name
}

func (c *cluster) partitions(yield func(*image.Topic, image.Partition) bool) {
	for topic := range c.image.Topics() {
		for _, p := range topic.Partitions {
			if !yield(topic, p) {
				return
			}
		}
	}
}

// leader returns the first running replica of a partition that has a quorum, or -1.
func (c *cluster) leader(p image.Partition) int32 {
	voters := image.BrokersOf(slices.Concat(p.Original(), p.Witnesses()[:min(len(p.Witnesses()), 1)]))
	running := slices.DeleteFunc(slices.Clone(voters), func(id int32) bool { return !c.up(id) })
	if 2*len(running) <= len(voters) {
		return -1
	}
	return running[0]
}

type share struct{ replicas, bytes, leaders, traffic int64 }

func (c *cluster) shares() map[int32]*share {
	shares := map[int32]*share{}
	for _, broker := range c.image.Brokers() {
		shares[broker.ID] = new(share)
	}
	for _, p := range c.partitions {
		for _, id := range image.BrokersOf(p.Original()) {
			shares[id].replicas++
			shares[id].bytes += c.loads[p.Group].Bytes
		}
		shares[p.Preferred().Broker()].leaders++
		shares[p.Preferred().Broker()].traffic += c.loads[p.Group].Traffic
	}
	return shares
}

func (c *cluster) input() placement.Input {
	for _, p := range c.partitions {
		load := c.loads[p.Group]
		load.Leader = c.leader(p)
		c.loads[p.Group] = load
	}
	in := placement.Input{
		Image: c.image, Nodes: map[int32]placement.Node{}, Settings: c.settings, Observed: c.observed,
		Offline: c.offline,
		Configs: kafkaconfig.LayersOf(c.image, 1, unconfigured, nil),
		Load:    func(group wal.GroupID) placement.Load { return c.loads[group] },
	}
	for id, s := range c.shares() {
		node := placement.Node{For: c.down[id]}
		if c.up(id) {
			node = placement.Node{Available: true, For: time.Hour, Measured: true}
		}
		if total := c.disks[id]; total > 0 {
			node.Disk = placement.Disk{Total: total, Free: total - s.bytes, Replicas: s.bytes}
		}
		node.Fitness = c.fitness[id]
		in.Nodes[id] = node
	}
	return in
}

// round submits one plan.
func (c *cluster) round() placement.Plan {
	plan, version := placement.Reconcile(c.input()), c.image.PlacementVersion()
	for _, move := range plan.Moves {
		moves := controller.Moves{ID: move.Topic.ID, PlacementVersion: version, Moves: []placement.Move{move}}
		if move.Start && move.Kind == placement.Witness {
			c.do(controller.MoveWitnesses(moves))
		} else if move.Start {
			c.do(controller.MoveReplicas(moves))
		}
	}
	if plan.Findings != nil {
		c.do(controller.RecordFindings{PlacementVersion: version, Findings: *plan.Findings})
	}
	for _, id := range plan.Remove {
		c.do(controller.UnregisterBroker{ID: id, IfDraining: true})
	}
	return plan
}

// complete finishes the moves that can finish.
func (c *cluster) complete() {
	for topic, p := range c.partitions {
		if !p.Reassigning() && len(p.Dismissed) == 0 || c.leader(p) < 0 ||
			slices.ContainsFunc(p.Adding, func(r image.ReplicaID) bool { return !c.up(r.Broker()) }) {
			continue
		}
		c.copied += len(p.Adding)
		c.do(controller.CompleteReassignment{ID: topic.ID, Partition: p.Index, Target: p.Target(), Epoch: p.Epoch})
		if len(p.Dismissed) > 0 {
			c.do(controller.AssignWitnesses{ID: topic.ID, Left: []controller.LeftWitnesses{
				{Partition: p.Index, Replicas: p.Dismissed},
			}})
		}
	}
}

// settle runs rounds until nothing changes, and returns the last plan.
func (c *cluster) settle() placement.Plan {
	c.Helper()
	for range 1000 {
		before := c.image
		plan := c.round()
		if c.complete(); c.image == before {
			return plan
		}
	}
	c.Fatalf("the moves do not end: %+v", c.round())
	return placement.Plan{}
}

func (c *cluster) expectNoRisk() {
	c.Helper()
	if risks := placement.RackRisks(c.image); len(risks) > 0 {
		c.Errorf("single points of failure: %+v", risks)
	}
}

func (c *cluster) expectObstacle(text string) {
	c.Helper()
	if got := fmt.Sprint(c.settle().Obstacles); !strings.Contains(got, text) {
		c.Errorf("got the obstacles %s, want %q", got, text)
	}
}

// unevenness returns the largest relative deviation of a node from the mean.
func (c *cluster) unevenness(of func(*share) int64) (most float64) {
	shares, sum := c.shares(), 0.0
	maps.DeleteFunc(shares, func(id int32, _ *share) bool { return !c.up(id) })
	for _, s := range shares {
		sum += float64(of(s))
	}
	for _, s := range shares {
		ratio := float64(of(s)) * float64(len(shares)) / sum
		most = max(most, ratio-1, 1-ratio)
	}
	return most
}

func bytesOf(s *share) int64   { return s.bytes }
func trafficOf(s *share) int64 { return s.traffic }

func oneGiB() placement.Load { return placement.Load{Bytes: gib, Traffic: mib} }

func uneven(rng *rand.Rand) func() placement.Load {
	return func() placement.Load {
		return placement.Load{Bytes: gib + rng.Int64N(4*gib), Traffic: mib + rng.Int64N(4*mib)}
	}
}
