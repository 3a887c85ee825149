package disks

import (
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestPowerFailsAtEveryStepOfAMove starts a node from what a loss of power would have left before each sync,
// rename and removal of a move, from the request to the removal of the source.
func TestPowerFailsAtEveryStepOfAMove(t *testing.T) {
	for _, way := range [][2]string{{"/disk1", "/disk2"}, {"/disk2", "/disk1"}, {"/disk2", "/disk3"}} {
		t.Run(way[0][1:]+" to "+way[1][1:], func(t *testing.T) { failPowerDuringMove(t, way[0], way[1]) })
	}
}

func failPowerDuringMove(t *testing.T, from, to string) {
	type crash struct {
		disk      *vfs.Mem
		confirmed bool
	}
	var (
		mu                  sync.Mutex
		crashes             []crash
		watching, confirmed atomic.Bool
		random              = rand.New(rand.NewPCG(1, 2))
	)
	watch := func(n *testcluster.Node) {
		n.Inject = func(op vfs.Op) error {
			switch op.Kind {
			case vfs.OpSync, vfs.OpSyncDir, vfs.OpRename, vfs.OpRemove:
				if watching.Load() && !strings.Contains(op.Name, "shards.seen") {
					mu.Lock()
					defer mu.Unlock()
					crashes = append(crashes, crash{n.Disk.CrashClone(random), confirmed.Load()})
				}
			}
			return nil
		}
	}
	run(t, 1, watch, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.alterDir(n, "orders", 0, from)
		c.create("orders", 1)
		c.produce("orders", 10)
		watching.Store(true)
		c.requestMove(n, "orders", 0, to)
		confirmed.Store(true)
		c.awaitDir(n, "orders-0", to)
		time.Sleep(2 * time.Second)
		watching.Store(false)
		if t.Logf("%d steps", len(crashes)); len(crashes) < 20 {
			t.Errorf("got only %d steps", len(crashes))
		}
		for step, crash := range crashes {
			if testing.Short() && step%4 != 0 {
				continue
			}
			c.must(n.Kill())
			n.Disk = crash.disk
			c.must(n.Start())
			c.awaitMoves(n)
			if got := c.dirOf(n, "orders-0"); got != to && (crash.confirmed || got != from) {
				t.Fatalf("after step %d the replica is in %q", step, got)
			}
			c.checkRecords("orders")
		}
	})
}

func TestAMoveSurvivesTheFailureOfEachActor(t *testing.T) {
	const manager, mover = "broker/partitions", "broker/partitions/mover-*"
	faults := new(kit.Faults)
	run(t, 1, func(n *testcluster.Node) { n.Faults = faults }, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 1)
		for i, fault := range []kit.Fault{
			{Path: mover, Message: "applier.SnapshotOpened", Nth: 2},
			{Path: mover, Message: "applier.SnapshotOpened", Do: kit.Drop},
			{Path: mover, Message: "walactor.Appended"},
			{Path: mover, Message: "walactor.Appended", Do: kit.Drop},
			{Path: "broker/raft/group-orders-0/applier", Message: "applier.OpenSnapshot", Nth: 2},
			{Path: "broker/partitions/partition-orders-0", Message: "partition.Delete"},
			{Path: "broker/partitions/partition-orders-0", Message: "raftactor.Stopped"},
			{Path: "broker/raft", Message: "raftactor.Stop"},
			{Path: manager, Message: "partition.Deleted"},
			{Path: manager, Message: "walactor.Loaded"},
			{Path: manager, Message: "walactor.Loaded", Do: kit.Drop},
			{Path: manager, Message: "walactor.Appended"},
			{Path: manager, Message: "walactor.Appended", Do: kit.Drop},
			{Path: manager, Message: "walactor.Appended", Point: kit.After},
		} {
			fault.Times = 1
			_, err := faults.Add(fault)
			c.must(err)
			to := c.otherDirs(n, "orders-0")[i%2]
			c.requestMove(n, "orders", 0, to)
			c.produce("orders", 3)
			time.Sleep(time.Minute) // The failures must not add up to the limit of restarts.
			c.awaitDir(n, "orders-0", to)
			c.produce("orders", 3)
		}
		for _, fault := range faults.List() {
			if fault.Strikes == 0 {
				t.Errorf("%+v has not fired", fault)
			}
		}
		c.checkRecords("orders")
	})
}

func TestAMoveThatCannotAdvanceIsAProblemUntilItCan(t *testing.T) {
	for name, test := range map[string]struct {
		fails  func(vfs.Op) bool
		want   string
		serves bool
	}{
		"the destination is full": {func(op vfs.Op) bool {
			return op.Kind == vfs.OpWrite && strings.HasPrefix(op.Name, "/disk3/topics/")
		}, "no space", true},
		"the list cannot be written": {func(op vfs.Op) bool {
			return op.Kind == vfs.OpWrite && strings.HasPrefix(op.Name, "/disk1/shards.properties.tmp")
		}, "the list of shards", false},
	} {
		t.Run(name, func(t *testing.T) {
			var broken atomic.Bool
			configure := func(n *testcluster.Node) {
				withStatus(n)
				n.Inject = func(op vfs.Op) error {
					if broken.Load() && test.fails(op) {
						return syscall.ENOSPC
					}
					return nil
				}
			}
			run(t, 1, configure, func(t *testing.T, c *cluster) {
				n := c.Nodes[0]
				c.create("orders", 1)
				c.produce("orders", 5)
				broken.Store(true)
				c.requestMove(n, "orders", 0, "/disk3")
				time.Sleep(20 * time.Second)
				if got := c.stalledMoves(n); !strings.Contains(got, test.want) || !strings.Contains(got, "orders-0") {
					t.Errorf("got the problem %q, want one with %q", got, test.want)
				}
				if test.serves {
					c.produce("orders", 5)
				}
				broken.Store(false)
				c.awaitDir(n, "orders-0", "/disk3")
				time.Sleep(5 * time.Second)
				if got := c.stalledMoves(n); got != "" {
					t.Errorf("got the problem %q after the move", got)
				}
				c.checkRecords("orders")
			})
		})
	}
}

func TestADiskFailsDuringAMove(t *testing.T) {
	for _, side := range []string{"source", "destination"} {
		t.Run(side, func(t *testing.T) {
			var failed atomic.Pointer[string]
			configure := func(n *testcluster.Node) {
				withStatus(n)
				n.Inject = func(op vfs.Op) error {
					if disk := failed.Load(); disk != nil && strings.HasPrefix(op.Name, *disk) {
						return vfs.ErrInjected
					}
					return nil
				}
			}
			run(t, 1, configure, func(t *testing.T, c *cluster) {
				n := c.Nodes[0]
				from, to := c.slowMove(n)
				disk := map[string]string{"source": from, "destination": to}[side]
				failed.Store(&disk)
				time.Sleep(3 * time.Minute)
				if c.stalledMoves(n) == "" {
					t.Error("the move is no problem")
				}
				if side == "destination" {
					c.produce("orders", 3)
				}
				for _, dir := range c.describeDirs(n) {
					if isOffline := dir.ErrorCode == int16(protocol.KafkaStorageError); isOffline != (dir.Dir == disk) {
						t.Errorf("with %s failed: got %+v", disk, dir)
					}
				}
				if code := c.alterDir(n, "orders", 0, to); code != protocol.KafkaStorageError {
					t.Errorf("got %v for a move with %s failed", code, disk)
				}
				c.must(n.Kill())
				failed.Store(nil)
				c.must(n.Start())
				c.awaitDir(n, "orders-0", to)
				c.checkRecords("orders")
			})
		})
	}
}
