package disks

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// positionsOf returns where the files below a directory contain a text first.
func (c *cluster) positionsOf(n *testcluster.Node, dir, text string) map[string]int64 {
	found := map[string]int64{}
	for _, file := range damage.Files(n.Disk, dir) {
		if content, err := vfs.ReadFile(n.Disk, file, 1<<30); err == nil && bytes.Contains(content, []byte(text)) {
			found[file] = int64(bytes.Index(content, []byte(text)))
		}
	}
	return found
}

func TestATieredReplicaMovesWithItsRemoteSegments(t *testing.T) {
	tiered := func(n *testcluster.Node) {
		_ = vfs.MkdirAllSync(n.Disk, "/bucket") // The node does not start without it.
		remote := &n.Config.Remote
		remote.URL, remote.Lag, remote.BackupInterval = "/bucket", time.Second, config.Unlimited
		n.Config.Log.RetentionCheckInterval = 5 * time.Second
	}
	run(t, 1, tiered, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.must(topics.Create(c.ctx, c.client, "orders", 1, map[string]string{
			"remote.storage.enable": "true", "local.retention.ms": "1000", "segment.bytes": "1048576",
		}))
		c.ends["orders"] = make([]int64, 1)
		for range 2 {
			c.fill("orders", 3)
			time.Sleep(time.Minute)
			if current, _ := c.dirEntries(n); current["orders-0"].Size > 2<<20 {
				t.Fatalf("the records have not left the disk: %+v", current)
			}
			c.produce("orders", 3)
			to := c.otherDirs(n, "orders-0")[0]
			c.requestMove(n, "orders", 0, to)
			c.awaitDir(n, "orders-0", to)
			c.checkRecords("orders")
		}
	})
}

func TestTheSourceOfAMoveIsErased(t *testing.T) {
	erase := func(n *testcluster.Node) { n.Config.Storage.EraseAfter = time.Minute }
	run(t, 1, erase, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 1)
		c.produce("orders", 1)
		from, value := c.dirOf(n, "orders-0"), valueOf("orders", 0, 0)
		if len(c.positionsOf(n, from, value)) == 0 {
			t.Fatalf("%s does not have the record", from)
		}
		c.requestMove(n, "orders", 0, c.otherDirs(n, "orders-0")[0])
		time.Sleep(time.Minute)
		if left := c.positionsOf(n, from, value); len(left) > 0 {
			t.Errorf("the record is still in %v", left)
		}
		c.checkRecords("orders")
	})
}

// TestAMoveCopiesNoDamage flips a bit of a batch. Another replica repairs that; without one, the move waits.
func TestAMoveCopiesNoDamage(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		run(t, nodes, withStatus, func(t *testing.T, c *cluster) {
			n := c.Nodes[0]
			c.create("orders", 1)
			c.produce("orders", 1)
			c.fill("orders", 4)
			from, to := c.dirOf(n, "orders-0"), c.otherDirs(n, "orders-0")[0]
			for file, position := range c.positionsOf(n, from, valueOf("orders", 0, 0)) {
				c.must(n.Disk.FlipBit(file, position, 1))
			}
			c.requestMove(n, "orders", 0, to)
			time.Sleep(time.Minute)
			if nodes > 1 {
				c.awaitDir(n, "orders-0", to)
				if len(c.positionsOf(n, to, valueOf("orders", 0, 0))) == 0 {
					t.Error("the destination lacks the repaired record")
				}
				return
			}
			if got := c.stalledMoves(n); !strings.Contains(got, "damaged") || c.dirOf(n, "orders-0") != from {
				t.Errorf("got the problem %q, and the replica in %s", got, c.dirOf(n, "orders-0"))
			}
			if left := c.positionsOf(n, to, "orders-0@"); len(left) > 0 {
				t.Errorf("the unfinished copy is still in %v", left)
			}
		})
	}
}
