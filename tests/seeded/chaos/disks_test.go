package chaos

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	diskReserve = 64 << 20
	slowFactor  = 100
	// writePace is short beside writeLimit, since a hung disk shows only when it is used.
	writePace = 200 * time.Millisecond
)

// faultyDisk is the disk of one node.
type faultyDisk struct {
	node        *node
	hangs, slow atomic.Bool
	repaired    chan struct{}
}

func newDiskScenario(t *testing.T, size int) (*scenario, map[*node]*faultyDisk) {
	disks := map[*node]*faultyDisk{}
	s := newScenario(t, size, func(n *node) {
		disks[n] = &faultyDisk{node: n, repaired: make(chan struct{})}
		n.Inject, n.Config.Storage.ReserveBytes = disks[n].inject, diskReserve
	})
	s.startRecords(writePace)
	return s, disks
}

func (d *faultyDisk) inject(op vfs.Op) error {
	w := d.node.world
	if d.hangs.Load() {
		select {
		case <-d.repaired:
		case <-w.t.Context().Done():
		}
	}
	if d.slow.Load() && testcluster.IsWALSync(op) {
		time.Sleep((slowFactor - 1) * w.latency.fsync)
	}
	return w.delaySync(op)
}

func (d *faultyDisk) leaveFree(bytes int64) {
	space, err := d.node.Disk.Free("")
	if err != nil {
		d.node.world.t.Fatal(err)
	}
	d.node.Disk.SetCapacity(space.Total - space.Free + bytes)
}

func (d *faultyDisk) repair() {
	d.slow.Store(false)
	d.node.Disk.SetCapacity(0)
	close(d.repaired)
}

var diskFaults = map[string]func(*faultyDisk){
	"hung":        func(d *faultyDisk) { d.hangs.Store(true) },
	"slow":        func(d *faultyDisk) { d.slow.Store(true) },
	"nearly-full": func(d *faultyDisk) { d.leaveFree(diskReserve * 3 / 4) },
	"full":        func(d *faultyDisk) { d.leaveFree(0) },
}

// TestWritesLeaveAFailedDisk has the subtests FAULT/SITE/LOAD.
func TestWritesLeaveAFailedDisk(t *testing.T) {
	t.Parallel()
	note := logWorst(t)
	for _, fault := range []string{"hung", "nearly-full", "full"} {
		for _, where := range sites {
			for _, activity := range []string{"busy", "idle"} {
				if testing.Short() && (where == elsewhere || activity == "idle") {
					continue
				}
				runInVirtualTime(t, fmt.Sprintf("%s/%s/%s", fault, where, activity), func(t *testing.T) {
					note(t, failDisk(t, diskFaults[fault], where, activity == "idle"))
				})
			}
		}
	}
}

// failDisk returns the recovery time. In an idle cluster, that counts from the return of the clients.
func failDisk(t *testing.T, fault func(*faultyDisk), where site, idle bool) time.Duration {
	s, disks := newDiskScenario(t, 3)
	s.startRequests()
	s.warmUp()
	disk := disks[s.nodeAt(where)]
	rest := func(length time.Duration) {
		if idle {
			time.Sleep(length)
		}
	}
	s.idle.Store(idle)
	rest(10 * time.Second) // The Raft groups become quiescent, and the measured latencies expire.
	fault(disk)
	rest(5 * time.Second)
	s.idle.Store(false)
	at := time.Now()
	time.Sleep(watchTime)
	recovery := s.expectRecovery(fmt.Sprint("the fault of disk ", disk.node.id), at, writeLimit)
	disk.repair()
	s.expectRepair()
	return recovery
}

// expectRepair checks a cluster whose fault has just ended.
func (s *scenario) expectRepair() {
	s.t.Helper()
	at := time.Now()
	time.Sleep(aftermathTime)
	s.expectRecovery("the repair", at, serviceLimit)
	s.checkRecords()
	s.expectHealth()
}

// measureP99 returns the 99th percentile of the next few hundred writes.
func (s *scenario) measureP99() time.Duration {
	begun := time.Now()
	time.Sleep(75 * writePace)
	var times []time.Duration
	for _, o := range s.operations {
		for _, step := range o.stepsSince(begun) {
			if o.writes {
				times = append(times, step.took())
			}
		}
	}
	slices.Sort(times)
	return times[len(times)*99/100]
}

// ledBy counts the partitions of orders that a node leads.
func (s *scenario) ledBy(n *node) (count int) {
	leaders := s.leaders()
	for partition := range partitions {
		if leaders[fmt.Sprintf("%s-%d", orders, partition)].node == n.id {
			count++
		}
	}
	return count
}

func TestLeadersLeaveASlowDiskAndReturn(t *testing.T) {
	t.Parallel()
	for _, where := range sites {
		if testing.Short() && where == elsewhere {
			continue
		}
		runInVirtualTime(t, string(where), func(t *testing.T) {
			s, disks := newDiskScenario(t, 3)
			s.warmUp()
			victim := s.nodeAt(where)
			healthy, led := s.measureP99(), s.ledBy(victim)
			if led == 0 {
				t.Fatalf("node %d leads nothing", victim.id)
			}
			disks[victim].slow.Store(true)
			time.Sleep(30 * time.Second)
			degraded := s.measureP99()
			t.Logf("p99 is %v with a slow disk, and %v without", degraded, healthy)
			if degraded > 2*healthy || s.nodeAt(onController) == victim {
				t.Errorf("want at most twice the p99, and no leader on node %d: %v", victim.id, s.leaders())
			}
			disks[victim].repair()
			const probation = 30 * time.Second
			if time.Sleep(probation - time.Second); s.ledBy(victim) > 0 {
				t.Errorf("node %d leads during its probation", victim.id)
			}
			for late := after(healthLimit); s.ledBy(victim) != led; time.Sleep(time.Second) {
				if late() {
					t.Fatalf("node %d does not get its leaders back: %v", victim.id, s.leaders())
				}
			}
			s.expectRepair()
		})
	}
}

// TestNothingMovesWithoutABetterDisk harms all disks for longer than a node waits before it exits.
func TestNothingMovesWithoutABetterDisk(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"slow", "hung"} {
		for _, size := range []int{1, 3} {
			runInVirtualTime(t, fmt.Sprintf("%s/%d", fault, size), func(t *testing.T) {
				s, disks := newDiskScenario(t, size)
				s.warmUp()
				before := s.leaders()
				for _, disk := range disks {
					diskFaults[fault](disk)
				}
				time.Sleep(s.world.nodes[0].Config.Limits.ExitAfterHang + serviceLimit)
				for _, disk := range disks {
					disk.repair()
				}
				s.expectRepair()
				if now := s.leaders(); !maps.Equal(now, before) || s.exits.Load() > 0 {
					t.Errorf("got %d exits and the leaders\n%v, want none and\n%v", s.exits.Load(), now, before)
				}
			})
		}
	}
}
