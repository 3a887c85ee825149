package disks

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

func (f *faulty) post(route string, body any) {
	f.c.t.Helper()
	if code, answer := f.call(http.MethodPost, "/admin/"+route, body); code != http.StatusOK {
		f.c.t.Fatalf("%s: got %d %s", route, code, answer)
	}
}

func (f *faulty) plan() (plan admin.Plan) {
	f.c.t.Helper()
	_, body := f.call(http.MethodGet, "/admin/plan", nil)
	f.c.must(json.Unmarshal(body, &plan))
	return plan
}

// rebalance returns when the command would.
func (f *faulty) rebalance(route string) {
	f.c.t.Helper()
	f.post(route, admin.Rebalance{})
	f.c.eventually(5*time.Minute, func() string {
		if f.status().Reassigning > 0 {
			return "the rebalance goes on"
		}
		return ""
	})
}

// reconfigure restarts the node with further disks, and a number of shards on each.
func (f *faulty) reconfigure(disks string, shards int32) {
	f.c.t.Helper()
	f.c.must(f.Stop())
	f.Config.DataDirs, f.Config.Storage.Shards = disks, shards
	f.c.must(f.Start())
}

// spread counts the replicas of a topic on each disk.
func (f *faulty) spread(topic string) map[string]int {
	counts := map[string]int{}
	current, _ := f.c.dirEntries(f.Node)
	for name, entry := range current {
		if strings.HasPrefix(name, topic+"-") {
			counts[entry.dir]++
		}
	}
	return counts
}

func (f *faulty) expectSpread(topic string, want ...int) {
	f.c.t.Helper()
	if got := f.spread(topic); !slices.Equal(slices.Sorted(maps.Values(got)), want) {
		f.c.t.Errorf("node %d has %v of %s, want %v", f.Config.NodeID, got, topic, want)
	}
}

// load writes some MiB to each partition of a topic.
func (c *cluster) load(topic string, mebibytes int) {
	c.t.Helper()
	value := make([]byte, 256<<10)
	rand.Read(value)
	for partition := range int32(len(c.ends[topic])) {
		for range 4 * mebibytes {
			c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Partition: partition, Value: value}).FirstErr())
		}
	}
}

// runGrowing is runFaulty with nodes that begin with one disk and one shard.
func runGrowing(t *testing.T, nodes int, test func(*testing.T, *cluster, []*faulty)) {
	runFaultyWith(t, nodes, func(f *faulty) { f.Config.DataDirs, f.Config.Storage.Shards = "", 1 }, test)
}

func TestLeadersAndNewTopicsSpreadOverTheDisks(t *testing.T) {
	runFaultyWith(t, 3, func(f *faulty) { f.Config.Storage.Shards = 1 }, func(t *testing.T, c *cluster, nodes []*faulty) {
		c.create("orders", 36)
		time.Sleep(40 * time.Second)
		var disks []reconciler.Disk
		c.eventually(time.Minute, func() string { // The figures are those of a poll, which may be two rounds old.
			if disks = nodes[0].plan().Disks; !slices.ContainsFunc(disks, func(d reconciler.Disk) bool { return d.Replicas > 0 }) {
				return "the controller has not polled the nodes since the topic was created"
			}
			return ""
		})
		if len(disks) != 9 || slices.ContainsFunc(disks, func(d reconciler.Disk) bool { return d.Leaders != 4 }) {
			t.Errorf("got %+v, want four leaders on each of nine disks", disks)
		}
		nodes[0].reconfigure("/disk2,/disk3,/disk4", 1)
		c.create("clicks", 12)
		time.Sleep(time.Second)
		nodes[0].expectSpread("clicks", 3, 3, 3, 3)
	})
}

func TestAddedDisksAndShardsGetReplicasWithoutACommand(t *testing.T) {
	for _, size := range []int{1, 3} {
		runGrowing(t, size, func(t *testing.T, c *cluster, nodes []*faulty) {
			f := nodes[0]
			c.create("orders", 23) // The metadata is the 24th group.
			c.produce("orders", 3)
			f.reconfigure("", 2)
			time.Sleep(time.Minute)
			f.reconfigure("/disk2,/disk3", 2)
			for range 30 {
				c.produce("orders", 1)
				time.Sleep(2 * time.Second)
			}
			c.must(f.Stop())
			for shard, count := range c.listed(f.Node) {
				if count < 3 || count > 5 {
					t.Errorf("%s has %d of 24 groups", shard, count)
				}
			}
			c.must(f.Start())
			c.checkRecords("orders")
		})
	}
}

func TestAnAddedShardGetsReplicas(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		c.create("orders", 12)
		nodes[0].reconfigure("", 2)
		time.Sleep(time.Minute)
		c.checkListed(nodes[0].Node, map[string]int{"/disk1#1": 6})
	})
}

func TestWithoutAutomaticMovesTheDisksWaitForARebalance(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		c.create("orders", 12)
		f.reconfigure("/disk2", 1)
		f.post("automatic-moves", admin.AutomaticMoves{On: new(false)})
		time.Sleep(2 * time.Minute)
		f.expectSpread("orders", 12)
		if plan := f.plan(); plan.Held != 6 || plan.Moves[0].ToDir != "/disk2" {
			t.Errorf("got the plan %+v", plan)
		}
		f.rebalance("rebalance")
		f.expectSpread("orders", 6, 6)
	})
}

func TestReplicasThatWerePlacedByHandStayUntilARebalance(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		f.reconfigure("/disk2", 1)
		c.create("orders", 12)
		for partition := range int32(12) {
			c.requestMove(f.Node, "orders", partition, "/disk2")
		}
		c.must(f.Kill())
		f.Disk = f.Disk.DurableClone()
		f.mount()
		c.must(f.Start())
		time.Sleep(2 * time.Minute)
		f.rebalance("rebalance/keep-manual")
		f.expectSpread("orders", 12)
		f.rebalance("rebalance")
		f.expectSpread("orders", 6, 6)
	})
}

// Release 0.4.0 has not recorded which replicas an operator had placed.
func TestReplicasOfANodeWithoutPinsStayUntilARebalance(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		f.reconfigure("/disk2", 1)
		c.create("orders", 12)
		for partition := range int32(12) {
			c.requestMove(f.Node, "orders", partition, "/disk2")
		}
		time.Sleep(30 * time.Second)
		c.must(f.Stop())
		damage.Remove(f.Disk, "/disk1/pins.properties")
		for range 2 {
			c.must(f.Start())
			time.Sleep(time.Minute)
			f.expectSpread("orders", 12)
			c.must(f.Stop())
		}
		c.must(f.Start())
		f.rebalance("rebalance")
		f.expectSpread("orders", 6, 6)
	})
}

func TestAFullDiskIsRelievedOrNamed(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		f.Config.Reconciler.AutomaticMoves, f.Config.Storage.ReserveBytes = "off", 2<<20
		f.reconfigure("/disk2", 1)
		c.create("orders", 4)
		c.load("orders", 12)
		time.Sleep(5 * time.Second)
		space, _ := f.volume.Free("/")
		f.volume.SetCapacity((space.Total - space.Free) * 100 / 85)
		time.Sleep(time.Minute)
		status := f.status()
		if got := fmt.Sprint(status.PlacementWarnings()); !strings.Contains(got, "the disk /disk2 of node 1 stays 85 % full") {
			t.Errorf("got the warnings %s", got)
		}
		f.Config.Reconciler.AutomaticMoves = "on"
		f.restart()
		time.Sleep(3 * time.Minute)
		if plan := f.plan(); len(plan.Obstacles) > 0 || plan.Nodes[0].DiskPercent > 80 {
			t.Errorf("got the plan %+v", plan)
		}
	})
}

func TestARebalanceEndsAndNamesADiskThatOtherFilesFill(t *testing.T) {
	runGrowing(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		f.Config.Reconciler.AutomaticMoves, f.Config.Storage.ReserveBytes = "off", 2<<20
		f.reconfigure("/disk2", 1)
		c.create("orders", 4)
		c.load("orders", 2)
		f.volume.SetCapacity(64 << 20)
		c.must(vfs.WriteFileSync(f.volume, "/other", make([]byte, 50<<20)))
		time.Sleep(5 * time.Second)
		begun := time.Now()
		f.rebalance("rebalance")
		f.expectSpread("orders", 4)
		if got := fmt.Sprint(f.plan().Obstacles); !strings.Contains(got, "other files") || time.Since(begun) > 80*time.Second {
			t.Errorf("got the obstacles %s after %v", got, time.Since(begun))
		}
	})
}

func TestARepairCopiesWhatFitsAndTheRestFollowsANewDisk(t *testing.T) {
	for _, byHand := range []bool{false, true} {
		runFaultyWith(t, 3, func(f *faulty) {
			f.Config.DataDirs, f.Config.Storage.Shards, f.Config.Storage.ReserveBytes = badDisk, 1, 4<<20
		}, func(t *testing.T, c *cluster, nodes []*faulty) {
			f := nodes[0]
			c.create("orders", 8)
			c.load("orders", 5)
			time.Sleep(40 * time.Second)
			space, _ := f.Disk.Free("/")
			f.Disk.SetCapacity((space.Total - space.Free) * 100 / 57)
			f.unmounted.Store(true)
			if time.Sleep(time.Minute); byHand {
				if refusal := f.giveUp(false); !strings.Contains(refusal, "have no room") {
					t.Errorf("got %q for giving up the disk", refusal)
				}
			}
			f.awaitProblem(2*shortRepairAfter, "they wait for room")
			time.Sleep(time.Minute)
			kept := f.spread("orders")["/disk1"]
			if space, _ = f.Disk.Free("/"); kept <= 4 || kept == 8 || space.Free < 5<<20 {
				t.Errorf("the disk has %d replicas and %d free bytes", kept, space.Free)
			}
			described, err := kadm.NewClient(c.client).ListTopics(c.ctx, "orders")
			c.must(err)
			inSync := slices.DeleteFunc(described["orders"].Partitions.Sorted(), func(p kadm.PartitionDetail) bool { return len(p.ISR) < 3 })
			if len(inSync) != kept {
				t.Errorf("%d of %d replicas are in sync", len(inSync), kept)
			}

			c.must(f.Stop())
			f.heal()
			f.volume = vfs.NewMem()
			f.mount()
			c.must(datadir.Format(f.FS, badDisk))
			c.must(f.Start())
			f.awaitProblem(time.Minute, "")
			if time.Sleep(time.Minute); f.spread("orders")[badDisk] < 4 {
				t.Errorf("got %v after the replacement", f.spread("orders"))
			}
		})
	}
}
