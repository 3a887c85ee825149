package disks

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func ioError() error { return syscall.EIO }

// diskFaults can strike while the node runs. pause bounds how long producers wait then.
var diskFaults = []struct {
	name   string
	strike func(*faulty)
	pause  time.Duration
}{
	{"writes fail", func(f *faulty) { f.on(ioError, vfs.OpWrite) }, time.Second},
	{"fsyncs fail", func(f *faulty) { f.on(ioError, vfs.OpSync, vfs.OpSyncDir) }, time.Second},
	{"everything fails", func(f *faulty) { f.on(ioError) }, time.Second},
	{"fsyncs hang", func(f *faulty) { f.on(f.hang, vfs.OpSync, vfs.OpSyncDir) }, 3 * time.Second},
	{"reads hang", func(f *faulty) { f.on(f.hang, vfs.OpRead, vfs.OpStat, vfs.OpList) }, time.Second},
	{"everything hangs", func(f *faulty) { f.on(f.hang) }, 3 * time.Second},
	{"it is unmounted", func(f *faulty) { f.unmounted.Store(true) }, time.Second},
}

// moments have a fault strike, and leave the node running.
var moments = []struct {
	name string
	at   func(f *faulty, strike func(*faulty), pause time.Duration)
}{
	{"under load", func(f *faulty, strike func(*faulty), pause time.Duration) {
		strike(f)
		begun := time.Now()
		if f.c.produce("orders", 1); time.Since(begun) > pause {
			f.c.t.Errorf("producers have waited for %v, want %v at most", time.Since(begun), pause)
		}
	}},
	{"while topics come and go", func(f *faulty, strike func(*faulty), _ time.Duration) {
		f.c.create("old", 6)
		f.c.produce("old", 1)
		strike(f)
		f.c.must(topics.Delete(f.c.ctx, f.c.client, "old"))
		f.c.create("new", 6)
		f.c.produce("new", 1)
	}},
	{"at the stop", func(f *faulty, strike func(*faulty), _ time.Duration) {
		strike(f)
		begun := time.Now()
		if f.c.must(f.Stop()); time.Since(begun) > 8*time.Second {
			f.c.t.Errorf("the stop has taken %v", time.Since(begun))
		}
		f.c.must(f.Start())
	}},
	{"at the start", func(f *faulty, strike func(*faulty), _ time.Duration) {
		f.c.must(f.Stop())
		strike(f)
		f.c.must(f.Start())
	}},
}

// withOrders runs a test on three nodes. The first leads 12 partitions, of which bad are on its badDisk.
func withOrders(t *testing.T, test func(t *testing.T, nodes []*faulty, bad []int32)) {
	runFaulty(t, 3, func(t *testing.T, c *cluster, nodes []*faulty) {
		c.createPinned("orders", 12, 3, 1, 2)
		for range 5 { // The nodes learn each other's latencies.
			c.produce("orders", 2)
			time.Sleep(200 * time.Millisecond)
		}
		bad := nodes[0].onBadDisk("orders", 0)
		if len(bad) < 3 {
			t.Fatalf("got the partitions %v on %s", bad, badDisk)
		}
		test(t, nodes, bad)
	})
}

// checkLeaders fails the test unless node 3 leads exactly the partitions that are not bad.
func (f *faulty) checkLeaders(within time.Duration, bad []int32, gone bool) {
	f.c.t.Helper()
	f.c.eventually(within, func() string {
		for _, p := range f.partitions("orders") {
			isBad := slices.Contains(bad, p.Partition)
			if p.Leader < 0 || (p.Leader != 3) != isBad || (len(p.OfflineReplicas) > 0) != (isBad && gone) {
				return fmt.Sprintf("%+v, of which %v are on the bad disk", p, bad)
			}
		}
		return ""
	})
}

func TestADiskThatFailsOrHangsCostsOnlyItsReplicas(t *testing.T) {
	for i, fault := range diskFaults {
		for j, moment := range moments {
			if testing.Short() && i%len(moments) != j {
				continue
			}
			t.Run(fault.name+"/"+moment.name, func(t *testing.T) {
				t.Parallel()
				withOrders(t, func(t *testing.T, nodes []*faulty, bad []int32) {
					f, c := nodes[0], nodes[0].c
					moment.at(f, fault.strike, fault.pause)
					c.produce("orders", 1)
					c.checkRecords("orders")
					nodes[1].awaitProblem(20*time.Second, "the disk /disk2 of node 3 ")
					nodes[1].checkLeaders(time.Minute, bad, true)
					time.Sleep(90 * time.Second) // That is longer than limits.exit_after_hang.
					nodes[1].awaitProblem(0, "the disk /disk2 of node 3 has failed")
					c.produce("orders", 1)
					f.checkServes()

					c.must(f.Stop())
					f.heal()
					time.Sleep(time.Second)
					c.must(f.Start())
					f.awaitInSync(time.Minute, "orders")
					f.awaitProblem(time.Minute, "")
					f.checkReplica("orders")
					if got := f.onBadDisk("orders", 0); !slices.Equal(got, bad) {
						t.Errorf("the disk has %v after its return, want %v", got, bad)
					}
				})
			})
		}
	}
}

func TestADiskThatAnswersAgainNeedsNoRestart(t *testing.T) {
	withOrders(t, func(t *testing.T, nodes []*faulty, bad []int32) {
		f := nodes[0]
		f.on(f.hang)
		f.c.produce("orders", 1)
		nodes[1].checkLeaders(time.Second, bad, true)
		nodes[1].awaitProblem(3*time.Second, "the disk /disk2 of node 3 hangs")
		time.Sleep(20 * time.Second)
		f.heal()
		f.awaitInSync(15*time.Second, "orders")
		f.c.produce("orders", 1)
		f.checkReplica("orders")
		f.checkServes()
	})
}

func TestAnIdleDiskIsProbed(t *testing.T) {
	for _, test := range []struct {
		name, disk, want string
		effect           func(*faulty) error
	}{
		{"a further disk hangs", badDisk, "the disk /disk2 of node 1 hangs", (*faulty).hang},
		{"a further disk fails", badDisk, "the disk /disk2 of node 1 has failed", func(*faulty) error { return ioError() }},
		{"the data directory hangs", "/disk1", "does not complete the writes of the WAL", (*faulty).hang},
	} {
		t.Run(test.name, func(t *testing.T) {
			runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				c.must(f.Stop())
				var struck atomic.Bool
				f.Inject = func(op vfs.Op) error {
					if struck.Load() && op.Kind == vfs.OpSync && strings.HasPrefix(op.Name, test.disk+"/wal/") {
						return test.effect(f)
					}
					return nil
				}
				c.must(f.Start())
				time.Sleep(time.Minute)
				f.awaitProblem(time.Second, "")
				struck.Store(true)
				f.awaitProblem(30*time.Second, test.want)
			})
		})
	}
}

func TestDisksThatHangOnAllNodesDoNotFail(t *testing.T) {
	withOrders(t, func(t *testing.T, nodes []*faulty, _ []int32) {
		for _, f := range nodes {
			f.on(f.hang)
			time.AfterFunc(5*time.Minute, f.heal)
		}
		time.Sleep(5 * time.Minute)
		nodes[0].awaitInSync(time.Minute, "orders")
		nodes[0].c.produce("orders", 1)
		nodes[0].c.checkRecords("orders")
		for _, f := range nodes {
			f.checkServes()
		}
	})
}

func TestASlowOrFullDiskGivesAwayOnlyItsOwnLeaderships(t *testing.T) {
	for name, strike := range map[string]func(*faulty){
		"slow": func(f *faulty) {
			f.on(func() error { time.Sleep(80 * time.Millisecond); return nil }, vfs.OpSync)
		},
		"full": func(f *faulty) {
			space, _ := f.volume.Free("/")
			f.volume.SetCapacity(space.Total - space.Free + 512<<10)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withOrders(t, func(t *testing.T, nodes []*faulty, bad []int32) {
				nodes[0].post("automatic-moves", admin.AutomaticMoves{On: new(false)}) // They would empty a full disk.
				strike(nodes[0])
				for range 100 {
					nodes[0].c.produce("orders", 1)
					time.Sleep(300 * time.Millisecond)
				}
				nodes[1].checkLeaders(0, bad, false)
				nodes[0].checkServes()
			})
		})
	}
}

// changes happen to the files of a stopped node. older is an earlier copy of the volume.
var changes = map[string]struct {
	change func(f *faulty, older *vfs.Mem)
	want   string
}{
	"an older copy":     {func(f *faulty, older *vfs.Mem) { f.volume = older }, "is an older copy"},
	"a shard is gone":   {func(f *faulty, _ *vfs.Mem) { damage.Remove(f.volume, "/shard-1") }, "missing now; put it back"},
	"the WAL is gone":   {func(f *faulty, _ *vfs.Mem) { damage.Remove(f.volume, "/wal") }, "is incomplete"},
	"replicas are gone": {func(f *faulty, _ *vfs.Mem) { damage.Remove(f.volume, "/topics") }, "is incomplete"},
}

func TestADiskThatHasLostDataStaysOfflineUntilItIsRestored(t *testing.T) {
	for name, test := range changes {
		t.Run(name, func(t *testing.T) {
			runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				c.create("orders", 11)
				c.produce("orders", 3)
				older := f.volume.DurableClone()
				c.produce("orders", 3)
				c.must(f.Stop())
				_, err := offline.Sort(c.ctx, f.FS, &f.Config) // That gives the replicas their folders.
				c.must(err)
				whole := f.volume.DurableClone()
				test.change(f, older)
				damaged := f.volume
				f.mount()
				for range 3 {
					f.restart()
					f.awaitProblem(5*time.Second, test.want)
					f.checkServes()
				}
				c.must(f.Stop())
				if f.volume = whole; name == "replicas are gone" { // The other replicas have run meanwhile.
					damage.Bring(whole, damaged, "/topics")
					f.volume = damaged
				}
				f.mount()
				c.must(f.Start())
				c.checkRecords("orders")
			})
		})
	}
}

func TestActorsThatKeepFailingCostTheirDisk(t *testing.T) {
	withOrders(t, func(t *testing.T, nodes []*faulty, bad []int32) {
		f := nodes[0]
		f.Faults = new(kit.Faults)
		f.restart()
		_, err := f.Faults.Add(kit.Fault{Path: "broker/disks/storage-1/janitor", Times: -1})
		f.c.must(err)
		nodes[1].awaitProblem(2*time.Minute, "janitor keeps failing")
		nodes[1].checkLeaders(time.Minute, bad, true)
		f.checkServes()
	})
}

func TestTheClusterRepairsAFailedDiskWhichCanThenBeReplaced(t *testing.T) {
	for _, next := range []string{"returns", "is replaced", "is left out"} {
		t.Run(next, func(t *testing.T) {
			withOrders(t, func(t *testing.T, nodes []*faulty, bad []int32) {
				f, c := nodes[0], nodes[0].c
				f.on(ioError)
				c.produce("orders", 1)
				c.create("later", 6)
				f.awaitInSync(5*time.Second, "later")
				time.Sleep(shortRepairAfter - 20*time.Second)
				nodes[1].checkLeaders(0, bad, true)
				f.awaitInSync(time.Minute, "orders")
				f.awaitProblem(5*time.Second, "no replica is on it")
				f.checkReplica("orders")

				c.must(f.Stop())
				f.heal()
				switch next {
				case "is replaced":
					f.volume = vfs.NewMem()
					f.mount()
					for range 2 { // It may be the mount point.
						f.restart()
						f.awaitProblem(5*time.Second, "disk format")
					}
					if names, _ := f.volume.List("/"); len(names) > 0 {
						t.Fatalf("the node has written %q to an empty disk", names)
					}
					c.must(datadir.Format(f.FS, badDisk))
				case "is left out":
					f.Config.DataDirs = "/disk3"
				}
				f.restart()
				f.awaitProblem(time.Minute, "")
				c.create("last", 12)
				c.produce("last", 1)
				f.checkReplica("orders")
				if used := len(f.onBadDisk("last", 18)) > 0; used != (next != "is left out") {
					t.Errorf("the disk has new replicas: %t", used)
				}
				if left := f.onBadDisk("orders", 0); len(left) > 0 {
					t.Errorf("the disk still has %v", left)
				}
			})
		})
	}
}

func TestNothingIsReplacedWhileTheOthersMayLackRecords(t *testing.T) {
	withOrders(t, func(t *testing.T, nodes []*faulty, _ []int32) {
		for _, f := range nodes[:2] {
			f.on(ioError)
		}
		time.Sleep(3 * shortRepairAfter)
		if refusal := nodes[0].giveUp(false); !strings.Contains(refusal, "do not answer, on the nodes [2]") {
			t.Errorf("got %q, want to wait for node 2", refusal)
		}
		nodes[1].heal()
		nodes[1].restart()
		nodes[0].awaitInSync(2*shortRepairAfter, "orders")
		nodes[0].checkReplica("orders")
		if losses := nodes[0].status().Losses; len(losses) > 0 {
			t.Errorf("got the losses %v", losses)
		}
	})
}

func TestGivingUpADiskLosesNothingWhileOthersHaveTheRecords(t *testing.T) {
	for _, size := range []int{2, 3} { // Two nodes have no quorum without the disk.
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			runFaulty(t, size, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				c.createPinned("orders", 12, []int32{int32(size), 1, 2}[:size]...)
				c.produce("orders", 3)
				if refusal := f.giveUp(true); !strings.Contains(refusal, "has no failed disk") {
					t.Errorf("got %q for a disk that works", refusal)
				}
				f.on(ioError)
				f.awaitProblem(10*time.Second, "disk give-up "+fmt.Sprint(size)+" /disk2")
				if refusal := f.giveUp(false); refusal != "" {
					t.Fatal(refusal)
				}
				f.awaitInSync(time.Minute, "orders")
				c.produce("orders", 1)
				f.checkReplica("orders")
				if losses := f.status().Losses; len(losses) > 0 {
					t.Errorf("got the losses %v", losses)
				}
			})
		})
	}
}

func TestTheOnlyReplicaStaysOfflineUntilAnOperatorGivesItUp(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			runFaulty(t, size, func(t *testing.T, c *cluster, nodes []*faulty) {
				f := nodes[0]
				c.createPinned("orders", 12, int32(size))
				c.produce("orders", 3)
				bad := f.onBadDisk("orders", 0)
				f.on(f.hang)
				time.Sleep(3 * shortRepairAfter)
				f.checkStorageErrors(bad)
				f.awaitProblem(0, "--force")
				if refusal := f.giveUp(false); !strings.Contains(refusal, "the only copy") {
					t.Errorf("got %q, want a refusal", refusal)
				}
				f.checkStorageErrors(bad)
				if refusal := f.giveUp(true); refusal != "" {
					t.Fatal(refusal)
				}
				f.awaitProblem(5*time.Second, "was given up")
				for _, p := range bad {
					c.ends["orders"][p] = 0
				}
				c.produce("orders", 2)
				c.checkRecords("orders")
				ends, err := topics.Offsets(c.ctx, c.client, "orders", 12, topics.Latest)
				if c.must(err); ends[bad[0]] != partition.SkippedOffsets+2 {
					t.Errorf("got the end offset %d, want the lost offsets to be skipped", ends[bad[0]])
				}
				c.must(f.Stop())
				f.heal()
				time.Sleep(time.Second)
				c.must(f.Start())
				c.produce("orders", 1)
				c.checkRecords("orders")
			})
		})
	}
}

// checkStorageErrors expects KAFKA_STORAGE_ERROR for exactly the bad partitions.
func (f *faulty) checkStorageErrors(bad []int32) {
	f.c.t.Helper()
	topics, err := kadm.NewClient(f.c.client).ListTopics(f.c.ctx, "orders")
	f.c.must(err)
	for p := range int32(len(f.c.ends["orders"])) {
		fetch, wanted := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.PartitionMaxBytes = p, 1<<20
		fetch.Topics = []kmsg.FetchRequestTopic{
			{Topic: "orders", TopicID: topics["orders"].ID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
		}
		response, err := f.c.client.Broker(int(f.Config.NodeID)).Request(f.c.ctx, fetch)
		f.c.must(err)
		want := int16(0)
		if slices.Contains(bad, p) {
			want = kerr.KafkaStorageError.Code
		}
		if got := response.(*kmsg.FetchResponse).Topics[0].Partitions[0].ErrorCode; got != want {
			f.c.t.Errorf("partition %d: got the error %d, want %d", p, got, want)
		}
	}
}
