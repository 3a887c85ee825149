package disks

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func twoShards(n *testcluster.Node) { n.Config.Storage.Shards = 2 }

func (c *cluster) checkListed(n *testcluster.Node, want map[string]int) {
	c.t.Helper()
	c.must(n.Stop())
	if got := c.listed(n); !maps.Equal(got, want) {
		c.t.Errorf("the shards have %v replicas, want %v", got, want)
	}
	c.must(n.Start())
}

func TestReplicasSpreadOverAllShardsAndSurviveALossOfPower(t *testing.T) {
	run(t, 3, twoShards, func(t *testing.T, c *cluster) {
		c.create("orders", 11) // The metadata is the twelfth group.
		c.produce("orders", 20)
		random := rand.New(rand.NewPCG(1, 2))
		for _, n := range c.Nodes {
			c.must(n.Kill())
			n.Disk = n.Disk.CrashClone(random)
		}
		c.must(c.Start())
		c.produce("orders", 5)
		c.checkRecords("orders")
		c.checkListed(c.Nodes[0], map[string]int{
			"/disk1#1": 2, "/disk2#0": 2, "/disk2#1": 2, "/disk3#0": 2, "/disk3#1": 2,
		})
	})
}

func TestANewDiskGetsItsShareOfTheNewReplicas(t *testing.T) {
	single := func(n *testcluster.Node) { n.Config.DataDirs = "" }
	run(t, 1, single, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("old", 4)
		c.produce("old", 3)
		c.must(n.Stop())
		n.Config.DataDirs = "/disk2"
		c.must(n.Start())
		if version := datadir.Property(n.Disk, "/disk1", "version"); version != "1" {
			t.Errorf("the directory has version %s before any replica is elsewhere", version)
		}
		c.create("new", 3)
		c.produce("new", 3)
		if version := datadir.Property(n.Disk, "/disk1", "version"); version != "2" {
			t.Errorf("the directory has version %s, which older releases would open without its shards", version)
		}
		c.checkListed(n, map[string]int{"/disk2#0": 2})
		c.checkRecords("old")
		c.checkRecords("new")
	})
}

func TestAnEmptyDiskCanBeLeftOut(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 6)
		c.produce("orders", 3)
		c.must(topics.Delete(c.ctx, c.client, "orders"))
		time.Sleep(5 * time.Second)
		c.must(n.Stop())
		n.Config.DataDirs = "/disk2"
		c.must(n.Start())
		c.checkListed(n, map[string]int{"/disk2#0": 0})
	})
}

func TestShardsAreFoundWhereverTheyAreMounted(t *testing.T) {
	run(t, 1, twoShards, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 11)
		c.produce("orders", 3)
		c.must(n.Stop())
		c.must(n.Disk.Rename("/disk2", "/other"))
		c.must(n.Disk.Rename("/disk3", "/disk2"))
		n.Config.DataDirs, n.Config.Storage.Shards = "/other,/disk2", 1
		c.must(n.Start())
		c.checkRecords("orders")
		time.Sleep(10 * time.Second) // The shards beyond storage.shards hand their replicas to the first of their disk.
		c.create("later", 3)
		c.checkListed(n, map[string]int{"/disk1#1": 0, "/other#0": 5, "/other#1": 0, "/disk2#0": 5, "/disk2#1": 0})
	})
}

func TestEitherCopyOfTheListOfShardsSuffices(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 5)
		c.produce("orders", 3)
		for _, name := range []string{"/disk1/shards.properties", "/disk1/shards.properties.copy"} {
			c.must(n.Stop())
			c.must(n.Disk.FlipBit(name, 60, 1))
			c.must(n.Start())
			c.checkRecords("orders")
		}
	})
}

func TestMistakesWithDirectoriesAreRefusedAndLoseNothing(t *testing.T) {
	for name, test := range map[string]struct {
		mistake func(n *testcluster.Node)
		want    string
	}{
		"data_dir is not mounted": {
			func(n *testcluster.Node) { damage.Remove(n.Disk, "/disk1") }, "check that setting, and mount its volume"},
		"a further disk as data_dir": {
			func(n *testcluster.Node) { n.Config.DataDir = "/disk2" }, "is a further disk of node 1"},
		"a disk and its copy": {func(n *testcluster.Node) {
			clone := n.Disk.DurableClone()
			if clone.Rename("/disk2", "/copy") == nil {
				damage.Bring(clone, n.Disk, "/copy")
			}
			n.Config.DataDirs += ",/copy"
		}, "one is a copy of the other"},
		"both copies of the list are lost": {func(n *testcluster.Node) {
			damage.Remove(n.Disk, "/disk1/shards.properties")
			damage.Remove(n.Disk, "/disk1/shards.properties.copy")
		}, "has lost both copies of shards.properties"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 1, nil, func(t *testing.T, c *cluster) {
				n := c.Nodes[0]
				c.create("orders", 5)
				c.produce("orders", 3)
				c.must(n.Stop())
				before, settings := n.Disk.DurableClone(), n.Config
				test.mistake(n)
				for range 2 {
					if err := n.Start(); err == nil || !strings.Contains(err.Error(), test.want) {
						t.Fatalf("got %v, want a refusal with %q", err, test.want)
					}
				}
				replace(n.Disk, before, "/disk1")
				n.Config = settings
				c.must(n.Start())
				c.checkRecords("orders")
			})
		})
	}
}

// replace gives a folder of a disk the content that it has on another one.
func replace(disk, from *vfs.Mem, folder string) {
	damage.Remove(disk, folder)
	damage.Bring(from, disk, folder)
}

func TestAnOlderCopyOfAShardIsRecognized(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 5)
		c.produce("orders", 3)
		older := n.Disk.DurableClone()
		c.produce("orders", 3)
		time.Sleep(2 * time.Second)
		c.must(n.Kill())
		replace(n.Disk, older, "/disk2")
		_, err := offline.Sort(c.ctx, n.Disk, &n.Config)
		if err == nil || !strings.Contains(err.Error(), "/disk2 is an older copy") {
			t.Errorf("got %v from the sort, want it to refuse the older copy", err)
		}
		log := new(testcluster.Log)
		n.Log = zerolog.New(log)
		if c.must(n.Start()); !log.Has("disk has failed", "/disk2 is an older copy") {
			t.Fatalf("got %s, want the older copy to stay offline", log)
		}
	})
}

func TestPeersRecognizeAnOlderCopyOfAllDisks(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[2]
		c.create("orders", 1) // It is on /disk2, so the data directory has nothing to write.
		c.produce("orders", 3)
		time.Sleep(time.Minute)
		older := n.Disk.DurableClone()
		c.produce("orders", 3)
		time.Sleep(3 * time.Second)
		c.must(n.Kill())
		n.Disk = older
		if err := n.Start(); err == nil || !strings.Contains(err.Error(), "is an older copy") {
			t.Fatalf("got %v, want a refusal of the older copy", err)
		}
	})
}
