package disks

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// loseWALFile stops the node, and removes the newest file of a shard's WAL.
func (f *faulty) loseWALFile(shard string) string {
	f.c.must(f.Stop())
	files := damage.Files(f.Disk, shard+"/wal")
	newest := slices.Max(slices.DeleteFunc(files, func(name string) bool { return path.Ext(name) != ".wal" }))
	damage.Remove(f.Disk, newest)
	return newest
}

// checkFailedShards expects a scrape to count the failed shards of the data directory, and no failed disk.
func (f *faulty) checkFailedShards(want int) {
	f.c.t.Helper()
	_, scrape := f.call(http.MethodGet, "/metrics", nil)
	for _, line := range []string{
		fmt.Sprint(`chronik_dir_failed_shards{dir="/disk1"} `, want), `chronik_dir_failed_shards{dir="/disk2"} 0`,
		`chronik_dir_failed{dir="/disk1"} 0`,
	} {
		if !strings.Contains(string(scrape), line+"\n") {
			f.c.t.Errorf("the metrics lack %s", line)
		}
	}
}

func hasReplacedFiles(disk *vfs.Mem) bool {
	names, _ := disk.List("/disk1")
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, ".replaced-") })
}

func TestAMemberCopiesItsDataAgainIfAWALInItsDataDirectoryIsDamaged(t *testing.T) {
	for _, shard := range []string{"/disk1", "/disk1/shard-1"} {
		t.Run(shard, func(t *testing.T) {
			withOrders(t, func(t *testing.T, nodes []*faulty, _ []int32) {
				f, c := nodes[0], nodes[0].c
				f.loseWALFile(shard)
				c.must(vfs.MkdirAllSync(f.Disk, "/disk1/shard-1/.salvaged-a"))
				c.produce("orders", 1)
				c.must(f.Start())
				f.awaitInSync(5*time.Minute, "orders")
				c.eventually(time.Minute, func() string {
					if _, err := f.Disk.Stat("/disk1/.salvaged-a-shard-1"); err != nil || hasReplacedFiles(f.Disk) {
						return "the damaged files are still there"
					}
					return ""
				})
				f.awaitProblem(time.Minute, "")
				f.checkFailedShards(0)
				f.restart()
				c.must(datadir.CheckMounted(f.Disk, "/disk1/shard-1"))
				c.produce("orders", 1)
				f.checkReplica("orders")
			})
		})
	}
}

func TestADamagedShardStaysIfTheOthersLackItsRecords(t *testing.T) {
	for _, size := range []int{2, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			runFaulty(t, size, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				c.createPinned("orders", 12, int32(size))
				c.produce("orders", 3)
				c.must(f.Stop())
				whole := f.Disk.DurableClone()
				lost := f.loseWALFile("/disk1/shard-1")
				for range 2 {
					c.must(f.Start())
					time.Sleep(2 * shortRepairAfter)
					f.awaitProblem(time.Minute, "storage salvage")
					c.must(f.Stop())
				}
				damage.Bring(whole, f.Disk, lost)
				c.must(f.Start())
				c.checkRecords("orders")
			})
		})
	}
}

func TestDamagedShardsOnTwoNodesCostOnlyTheirReplicas(t *testing.T) {
	runFaulty(t, 3, func(t *testing.T, c *cluster, nodes []*faulty) {
		c.createPinned("orders", 12, 3, 1, 2)
		for partition := range int32(12) { // No partition is in the data directories of both nodes.
			c.requestMove(nodes[partition%2].Node, "orders", partition, "/disk3")
			c.requestMove(nodes[1-partition%2].Node, "orders", partition, "/disk1")
		}
		c.awaitMoves(nodes[0].Node)
		c.awaitMoves(nodes[1].Node)
		c.produce("orders", 3)
		nodes[0].loseWALFile("/disk1/shard-1")
		nodes[1].loseWALFile("/disk1/shard-1")
		c.must(nodes[0].Start())
		c.must(nodes[1].Start())
		nodes[0].awaitInSync(time.Minute, "orders")
		nodes[0].awaitProblem(time.Minute, "")
		nodes[0].checkReplica("orders")
	})
}

func TestASingleNodeServesItsOtherShardsWithoutAMissingOne(t *testing.T) {
	runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		c.create("orders", 6)
		c.produce("orders", 3)
		c.must(f.Stop())
		whole := f.Disk.DurableClone()
		damage.Remove(f.Disk, "/disk1/shard-1")
		c.must(f.Start())
		f.awaitProblem(time.Minute, "/disk1/shard-1 has held data of this node")
		f.awaitProblem(time.Minute, "disk give-up 1 /disk1/shard-1 --force")
		if got := f.status().Disks[0].Error; !strings.Contains(got, "/disk1/shard-1") {
			t.Errorf("got %q as the error of the data directory, want the shard", got)
		}
		f.checkFailedShards(1)
		_, refusal := f.call(http.MethodPost, "/admin/disks/give-up", admin.GiveUpDisk{Dir: "/disk1/shard-1"})
		if !strings.Contains(string(refusal), "/disk1/shard-1 may have the only copy") {
			t.Errorf("got %s, want a refusal that names the shard", refusal)
		}
		offline := slices.DeleteFunc(f.partitions("orders"), func(p kmsg.MetadataResponseTopicPartition) bool {
			return p.Leader >= 0
		})
		if len(offline) != 1 {
			t.Errorf("got %+v offline, want the partition of that shard", offline)
		}
		c.must(f.Stop())
		damage.Bring(whole, f.Disk, "/disk1/shard-1")
		c.must(f.Start())
		c.checkRecords("orders")
	})
}

func TestTheStatusWarnsOfALastWriteThatWasDropped(t *testing.T) {
	for _, isDamaged := range []bool{false, true} {
		run(t, 1, withAdminAPI, func(t *testing.T, c *cluster) {
			n := c.Nodes[0]
			c.create("orders", 1)
			c.produce("orders", 1)
			time.Sleep(5 * time.Second)
			c.produce("orders", 1)
			disk := n.Disk.DurableClone() // The power fails before the WAL has proven its last write.
			c.must(n.Kill())
			if n.Disk = disk; isDamaged {
				value := valueOf("orders", 0, 1)
				name := filesWith(disk, "/", value)[0]
				content, err := vfs.ReadFile(disk, name, 1<<30)
				c.must(err)
				for i := range len(value) {
					c.must(disk.FlipBit(name, int64(strings.Index(string(content), value)+i), 1))
				}
			}
			c.must(n.Start())
			warns := func() bool {
				status := c.nodeStatus(n)
				if !status.Healthy() {
					t.Errorf("got the problems %q", status.Problems)
				}
				return strings.Contains(fmt.Sprint(status.Warnings), "has dropped an incomplete last write")
			}
			if warns() != isDamaged {
				t.Errorf("the status warns: %t, want %t", warns(), isDamaged)
			}
			if time.Sleep(time.Hour + time.Second); warns() {
				t.Error("the warning stays")
			}
		})
	}
}

func TestShardsReturnIfPowerFailsWhileTheyAreSetAside(t *testing.T) {
	run(t, 1, twoShards, func(t *testing.T, c *cluster) {
		n, random := c.Nodes[0], rand.New(rand.NewPCG(1, 2))
		c.create("orders", 12)
		c.produce("orders", 1)
		c.must(n.Stop())
		want, files := c.listed(n), damage.Files(n.Disk, "/disk1/shard-1")
		disk := n.Disk
		dir, err := datadir.Open(vfs.NewFaulty(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename || op.Kind == vfs.OpSyncDir {
				n.Disk = disk.CrashClone(random)
				got := c.listed(n)
				if !maps.Equal(got, want) || !slices.Equal(damage.Files(n.Disk, "/disk1/shard-1"), files) {
					t.Errorf("before %v: got the shards %v, want %v with all files", op, got, want)
				}
			}
			return nil
		}), "/disk1", n.Config.NodeID)
		c.must(err)
		c.must(dir.Replace())
		c.must(dir.MaybeUndoReplacement())
		c.must(dir.Close())
	})
}
