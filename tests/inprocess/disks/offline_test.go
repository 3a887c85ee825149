package disks

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// stopped runs a test with one stopped node, which has orders-N on each of its six shards.
func stopped(t *testing.T, test func(*testing.T, *cluster, *testcluster.Node)) {
	run(t, 1, func(n *testcluster.Node) { withAdminAPI(n); twoShards(n) }, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		c.produce("orders", 3)
		c.must(c.Nodes[0].Stop())
		test(t, c, c.Nodes[0])
	})
}

func (c *cluster) salvageOptions(n *testcluster.Node) salvage.Options {
	return offline.SalvageOptions(c.ctx, n.Disk, &n.Config)
}

func (c *cluster) verify(n *testcluster.Node) salvage.Report {
	c.t.Helper()
	report, err := salvage.Verify(c.ctx, c.salvageOptions(n))
	c.must(err)
	return report
}

// salvageAndStart returns the partitions that lose records.
func (c *cluster) salvageAndStart(n *testcluster.Node) (lost []string) {
	c.t.Helper()
	report, err := salvage.Salvage(c.ctx, c.salvageOptions(n))
	c.must(err)
	if left := c.verify(n); !report.NeedsSalvage || len(left.Findings) > 0 {
		c.t.Fatalf("a salvage of %v leaves %v", report.Findings, left.Findings)
	}
	c.must(n.Start())
	for _, f := range report.Findings {
		if f.Effect == salvage.Lost && f.Topic != "" {
			lost = append(lost, fmt.Sprint(f.Topic, "-", f.Partition))
		}
	}
	if report.Has(salvage.Lost) {
		c.checkReported(n, lost...)
	} else if status := c.nodeStatus(n); len(status.Losses) > 0 {
		c.t.Errorf("got %v, want no report of %v", status.Losses, report.Findings)
	}
	return slices.Compact(slices.Sorted(slices.Values(lost)))
}

// checkReported expects a node to be ready, and to have stored reports of loss that contain some texts.
func (c *cluster) checkReported(n *testcluster.Node, texts ...string) {
	c.t.Helper()
	status := c.nodeStatus(n)
	lacks := func(text string) bool { return !strings.Contains(fmt.Sprint(status.Losses), text) }
	if !status.Ready || status.Healthy() || len(status.Losses) == 0 || slices.ContainsFunc(texts, lacks) {
		c.t.Fatalf("got ready %t with the problems %q, want a report of %q", status.Ready, status.Problems, texts)
	}
}

// filesWith returns the files below a folder that contain a text.
func filesWith(disk *vfs.Mem, folder, text string) (found []string) {
	names, _ := disk.List(folder)
	for _, name := range names {
		name = path.Join(folder, name)
		if content, err := vfs.ReadFile(disk, name, 1<<30); err != nil {
			found = append(found, filesWith(disk, name, text)...)
		} else if bytes.Contains(content, []byte(text)) {
			found = append(found, name)
		}
	}
	return found
}

func TestSortAndVerifyReadAllShards(t *testing.T) {
	stopped(t, func(t *testing.T, c *cluster, n *testcluster.Node) {
		if report := c.verify(n); report.Partitions != 6 || len(report.Findings) > 0 {
			t.Errorf("verify has read %d partitions, and found %v", report.Partitions, report.Findings)
		}
		report, err := offline.Sort(c.ctx, n.Disk, &n.Config)
		if c.must(err); report.Partitions != 6 {
			t.Errorf("%d partitions are sorted", report.Partitions)
		}
		for partition := range int32(6) {
			files := filesWith(n.Disk, "/", valueOf("orders", partition, 2))
			if !slices.ContainsFunc(files, func(name string) bool { return path.Ext(name) == ".log" }) {
				t.Errorf("partition %d is only in %v", partition, files)
			}
		}
		c.must(n.Start())
		c.checkRecords("orders")
	})
}

func TestSortAndVerifyNameAMissingDisk(t *testing.T) {
	stopped(t, func(t *testing.T, c *cluster, n *testcluster.Node) {
		damage.Remove(n.Disk, "/disk3")
		if _, err := offline.Sort(c.ctx, n.Disk, &n.Config); err == nil || !strings.Contains(err.Error(), "/disk3") {
			t.Errorf("sort ends with %v", err)
		}
		report := c.verify(n)
		if report.Partitions != 4 || len(report.Findings) != 2 || report.Findings[0].File != "/disk3" {
			t.Errorf("verify has read %d partitions, and found %v", report.Partitions, report.Findings)
		}
		if _, err := n.Disk.Stat("/disk3"); err == nil {
			t.Error("the missing disk was created")
		}
	})
}

func TestSalvageOfSeveralShardsSurvivesALossOfPowerAtAnyStep(t *testing.T) {
	stopped(t, func(t *testing.T, c *cluster, n *testcluster.Node) {
		_, err := offline.Sort(c.ctx, n.Disk, &n.Config)
		c.must(err)
		for _, partition := range []int32{0, 1} {
			for _, name := range filesWith(n.Disk, "/", valueOf("orders", partition, 0)) {
				if path.Ext(name) == ".log" {
					c.must(n.Disk.FlipBit(name, 70, 2))
				}
			}
		}
		disk, random := n.Disk.DurableClone(), rand.New(rand.NewPCG(1, 2))
		var clones []*vfs.Mem
		options := c.salvageOptions(n)
		options.FS = vfs.NewFaulty(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename {
				clones = append(clones, disk.CrashClone(random))
			}
			return nil
		})
		_, err = salvage.Salvage(c.ctx, options)
		c.must(err)
		if lost := c.salvageAndStart(n); !slices.Equal(lost, []string{"orders-0", "orders-1"}) {
			t.Errorf("%v lose records", lost)
		}
		c.must(n.Stop())
		for _, n.Disk = range clones {
			_, err := salvage.Salvage(c.ctx, c.salvageOptions(n))
			if err = errors.Join(err, n.Start()); err != nil {
				t.Fatal(err)
			}
			c.checkReported(n, "orders-0 (within offsets 0 to 2)", "orders-1 (within offsets 0 to 2)")
			c.checkEnds("orders")
			c.must(n.Stop())
			if left := c.verify(n); len(left.Findings) > 0 {
				t.Fatalf("a second salvage leaves %v", left.Findings)
			}
		}
	})
}

// checkEnds checks that each partition is online, and gives no offset out twice.
func (c *cluster) checkEnds(topic string) {
	c.t.Helper()
	ends, err := topics.Offsets(c.ctx, c.client, topic, int32(len(c.ends[topic])), topics.Latest)
	c.must(err)
	for partition, want := range c.ends[topic] {
		if int64(ends[partition]) < want {
			c.t.Fatalf("%s ends at %v, want at least %v", topic, ends, c.ends[topic])
		}
	}
}

func TestSalvageRebuildsWhatTheDataDirectoryHasLostFromAllShards(t *testing.T) {
	for name, files := range map[string][]string{
		"the list of shards": {"/disk1/shards.properties", "/disk1/shards.properties.copy"},
		"the metadata":       {"/disk1/metadata"},
	} {
		t.Run(name, func(t *testing.T) {
			stopped(t, func(t *testing.T, c *cluster, n *testcluster.Node) {
				for _, file := range files {
					damage.Remove(n.Disk, file)
				}
				if lost := c.salvageAndStart(n); len(lost) > 0 {
					t.Errorf("%v lose records", lost)
				}
				c.checkRecords("orders")
			})
		})
	}
}

func TestSalvageAcceptsAnOlderCopyOfAShardAndSkipsItsOffsets(t *testing.T) {
	run(t, 1, withAdminAPI, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 3)
		c.produce("orders", 3)
		older := n.Disk.DurableClone()
		c.produce("orders", 3)
		time.Sleep(2 * time.Second)
		c.must(n.Stop())
		replace(n.Disk, older, "/disk2")
		if lost := c.salvageAndStart(n); !slices.Equal(lost, []string{"orders-0"}) {
			t.Errorf("%v lose records", lost)
		}
		c.checkEnds("orders")
	})
}
