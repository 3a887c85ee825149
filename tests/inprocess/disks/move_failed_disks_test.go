package disks

import (
	"bytes"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// failAtTheSwitch moves the node's replica of orders-0 from /disk3 to badDisk, which fails when the replica
// starts there. The source is a leftover then.
func (f *faulty) failAtTheSwitch() {
	f.c.alterDir(f.Node, "orders", 0, "/disk3")
	f.c.createPinned("orders", 1, []int32{f.Config.NodeID, 1, 2}[:len(f.c.Nodes)]...)
	f.c.produce("orders", 5)
	var failed atomic.Bool
	f.rule.Store(new(func(op vfs.Op) error {
		if op.Kind == vfs.OpRename && strings.HasSuffix(op.Name, "/topics/orders-0") || failed.Load() {
			failed.Store(true)
			return ioError()
		}
		return nil
	}))
	f.c.requestMove(f.Node, "orders", 0, badDisk)
	if f.awaitProblem(time.Minute, "has failed"); len(f.onBadDisk("orders", 0)) == 0 {
		f.c.t.Fatal("the disk has failed before the switch")
	}
}

// awaitOn waits until a disk has the node's replica of orders-0.
func (f *faulty) awaitOn(disk string, within time.Duration) {
	f.c.t.Helper()
	f.c.eventually(within, func() string {
		if got := f.c.dirOf(f.Node, "orders-0"); got != disk {
			return fmt.Sprintf("the replica is in %q, want %s", got, disk)
		}
		return ""
	})
}

// checkStray fails the test unless a stray directory below a folder has the last record of failAtTheSwitch.
func (f *faulty) checkStray(fs *vfs.Mem, folder string) {
	f.c.t.Helper()
	files := damage.Files(fs, folder)
	for _, file := range files {
		text, _ := vfs.ReadFile(fs, file, 64<<20)
		if strings.Contains(file, "-stray/") && bytes.Contains(text, []byte(valueOf("orders", 0, 4))) {
			return
		}
	}
	f.c.t.Errorf("no stray has the records that were given up; the files are %q", files)
}

func TestBothCopiesOfAMovedReplicaThatIsGivenUpAreKept(t *testing.T) {
	runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		c.client = c.Client(t, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(time.Second))
		f.failAtTheSwitch()
		c.setBrokerConfig(f.Node, kafkaconfig.CordonedLogDirs, "/disk3")
		if refusal := f.giveUp(true); refusal != "" {
			t.Fatal(refusal)
		}
		c.ends["orders"][0] = 0
		c.produce("orders", 2)
		time.Sleep(10 * time.Second)
		f.checkStray(f.Disk, "/disk3")
		f.heal()
		f.restart()
		time.Sleep(10 * time.Second)
		f.checkStray(f.volume, "/")
		c.checkRecords("orders")
	})
}

func TestANewReplicaContinuesTheSourceOfAMoveWhoseDestinationHasFailed(t *testing.T) {
	for name, size := range map[string]int{"given up": 1, "renewed": 3} {
		t.Run(name, func(t *testing.T) {
			runFaulty(t, size, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				f.failAtTheSwitch()
				c.setBrokerConfig(f.Node, kafkaconfig.CordonedLogDirs, "/disk1")
				if refusal := f.giveUp(size == 1); refusal != "" {
					t.Fatal(refusal)
				}
				c.produce("orders", 2)
				f.awaitInSync(time.Minute, "orders")
				f.checkReplica("orders")
				f.Config.DataDirs = "/disk3"
				f.restart()
				f.checkReplica("orders")
			})
		})
	}
}

func TestADiskCanBeLeftOutAfterACrashThatFollowsItsGivingUp(t *testing.T) {
	runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		c.alterDir(f.Node, "orders", 0, badDisk)
		c.create("orders", 1)
		f.on(ioError)
		f.awaitProblem(time.Minute, "has failed")
		if refusal := f.giveUp(true); refusal != "" {
			t.Fatal(refusal)
		}
		f.awaitOn("/disk3", time.Second)
		c.must(f.Kill())
		f.Config.DataDirs = "/disk3"
		c.must(f.Start())
		c.produce("orders", 1)
	})
}

func TestAMoveOutlastsADiskThatHangsOrIsUnmounted(t *testing.T) {
	for _, way := range [][2]string{{badDisk, "/disk3"}, {"/disk3", badDisk}} {
		for _, fault := range []string{"hangs", "is unmounted"} {
			t.Run(way[0][1:]+" to "+way[1][1:]+"/disk2 "+fault, func(t *testing.T) {
				runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
					f := nodes[0]
					c.alterDir(f.Node, "orders", 0, way[0])
					c.create("orders", 1)
					c.fill("orders", 3)
					c.setBrokerConfig(f.Node, kafkaconfig.LogDirMoveRate, "500000")
					c.requestMove(f.Node, "orders", 0, way[1])
					time.Sleep(2 * time.Second)
					if f.unmounted.Store(fault != "hangs"); fault == "hangs" {
						f.on(f.hang)
					}
					time.Sleep(40 * time.Second)
					if way[1] == badDisk {
						c.produce("orders", 2)
					}
					if f.heal(); fault != "hangs" {
						f.restart()
					}
					f.awaitOn(way[1], 2*time.Minute)
					c.produce("orders", 2)
					c.checkRecords("orders")
					f.checkServes()
				})
			})
		}
	}
}
