package disks

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// afterMoves runs a test with a single node that has moved all of orders to /disk3, and has then written to
// it and to the new topic later. older has the disks from before the moves.
func afterMoves(t *testing.T, stop func(*testcluster.Node) error,
	test func(t *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem),
) {
	run(t, 1, func(n *testcluster.Node) { withAdminAPI(n); twoShards(n) }, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 6)
		c.create("unmoved", 6)
		c.produce("orders", 3)
		c.must(errors.Join(n.Stop(), n.Start()))
		older := n.Disk.DurableClone()
		for partition := range int32(6) {
			c.requestMove(n, "orders", partition, "/disk3")
		}
		c.awaitMoves(n)
		c.create("later", 2)
		c.produce("orders", 3)
		c.produce("later", 3)
		c.produce("unmoved", 3)
		time.Sleep(5 * time.Second)
		c.must(stop(n))
		test(t, c, n, older)
	})
}

func TestAnOlderDataDirectoryIsRefusedAndDeletesNothing(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Kill, func(t *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem) {
		newest := n.Disk.DurableClone()
		replace(n.Disk, older, "/disk1")
		_, sortErr := offline.Sort(c.ctx, n.Disk, &n.Config)
		for _, err := range []error{sortErr, n.Start(), n.Start()} {
			if err == nil || !strings.Contains(err.Error(), "/disk1 is an older copy") {
				t.Fatalf("got %v, want a refusal of the older copy", err)
			}
		}
		replace(n.Disk, newest, "/disk1")
		c.must(n.Start())
		c.checkRecords("orders")
		c.checkRecords("later")
	})
}

func TestAnOlderCopyOfAllDisksOfASingleNodeStarts(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Kill, func(_ *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem) {
		n.Disk, c.ends["orders"] = older, []int64{3, 3, 3, 3, 3, 3}
		c.must(n.Start())
		c.checkRecords("orders")
	})
}

func TestAnIdentityFromABackupIsNoOlderList(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Stop, func(_ *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem) {
		replace(n.Disk, older, "/disk1/meta.properties")
		replace(n.Disk, older, "/disk1/meta.properties.copy")
		c.must(n.Start())
		c.create("last", 6)
		c.must(errors.Join(n.Kill(), n.Start()))
		c.checkRecords("orders")
	})
}

func TestSalvageOfAnOlderDataDirectoryNeedsAllDisks(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Stop, func(t *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem) {
		replace(n.Disk, older, "/disk1")
		damage.Remove(n.Disk, "/disk3")
		_, err := salvage.Salvage(c.ctx, c.salvageOptions(n))
		if err == nil || !strings.Contains(err.Error(), "mount them first: /disk3") {
			t.Errorf("got %v, want a refusal that names the missing disk", err)
		}
	})
}

func TestSalvageContinuesAnOlderDataDirectoryWithTheNewerDisks(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Stop, func(t *testing.T, c *cluster, n *testcluster.Node, older *vfs.Mem) {
		replace(n.Disk, older, "/disk1")
		disk, random := n.Disk.DurableClone(), rand.New(rand.NewPCG(1, 2))
		var interrupted []*vfs.Mem
		options := c.salvageOptions(n)
		options.FS = vfs.NewFaulty(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && !strings.Contains(op.Name, "/topics") {
				interrupted = append(interrupted, disk.CrashClone(random))
			}
			return nil
		})
		report, err := salvage.Salvage(c.ctx, options)
		if c.must(err); slices.ContainsFunc(report.Findings, func(f salvage.Finding) bool {
			return f.Effect == salvage.Lost && f.Topic == "orders"
		}) {
			t.Errorf("got %v, want orders to lose nothing", report.Findings)
		}
		for _, n.Disk = range append(interrupted, disk) {
			_, err := salvage.Salvage(c.ctx, c.salvageOptions(n))
			c.must(errors.Join(err, n.Start()))
			c.checkReported(n, "records of unmoved-", "changes of the metadata")
			time.Sleep(10 * time.Second) // Leftovers are removed meanwhile.
			c.checkRecords("orders")
			c.checkEnds("unmoved")
			c.must(n.Stop())
		}
	})
}

func TestAStartWithoutTheDataDirectoryWritesToNoBareMountPoint(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Stop, func(t *testing.T, c *cluster, n *testcluster.Node, _ *vfs.Mem) {
		damage.Remove(n.Disk, "/disk1")
		damage.Remove(n.Disk, "/disk2")
		c.must(n.Disk.MkdirAll("/disk2"))
		if err := n.Start(); err == nil || !strings.Contains(err.Error(), "storage salvage") {
			t.Fatalf("got %v, want a refusal that names the salvage", err)
		}
		if names, err := n.Disk.List("/disk2"); err != nil || len(names) > 0 {
			t.Errorf("the mount point has %v (%v)", names, err)
		}
	})
}

func TestSalvageKeepsTheOtherDisksOfANodeThatHasLostItsDataDirectory(t *testing.T) {
	afterMoves(t, (*testcluster.Node).Stop, func(t *testing.T, c *cluster, n *testcluster.Node, _ *vfs.Mem) {
		damage.Remove(n.Disk, "/disk1")
		if err := n.Start(); err == nil || !strings.Contains(err.Error(), "storage salvage") {
			t.Fatalf("got %v, want a refusal that names the salvage", err)
		}
		if report := c.verify(n); !report.Has(salvage.Lost) {
			t.Error("verify finds no loss")
		}
		options := c.salvageOptions(n)
		for _, permit := range []func(){
			func() { options.GiveUp = []string{"meta"} }, func() { options.AcceptLostAccess = true },
		} {
			if _, err := salvage.Salvage(c.ctx, options); err == nil {
				t.Fatalf("got no refusal with %v and %t", options.GiveUp, options.AcceptLostAccess)
			}
			permit()
		}
		disk, random, permitted := n.Disk.DurableClone(), rand.New(rand.NewPCG(1, 2)), options
		var interrupted []*vfs.Mem
		options.FS = vfs.NewFaulty(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && !strings.Contains(op.Name, "/topics") {
				interrupted = append(interrupted, disk.CrashClone(random))
			}
			return nil
		})
		_, err := salvage.Salvage(c.ctx, options)
		c.must(err)
		for _, n.Disk = range append(interrupted, disk) {
			permitted.FS = n.Disk
			_, err := salvage.Salvage(c.ctx, permitted)
			c.must(errors.Join(err, n.Start()))
			c.checkReported(n, "records of ", "changes of the metadata")
			time.Sleep(10 * time.Second)
			c.checkRecords("orders")
			c.must(n.Stop())
		}
	})
}
