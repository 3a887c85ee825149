package storage_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const ageMetric = "chronik_oldest_dead_bytes_age_seconds"

// eachSize runs a test with deleted batches that are blanked in place, and with such that are not.
func eachSize(t *testing.T, test func(t *testing.T, size int)) {
	for _, size := range []int{100, largeValue} {
		t.Run(fmt.Sprint(size), func(t *testing.T) { test(t, size) })
	}
}

func TestErasureMeetsItsDeadlineAndComesToRest(t *testing.T) {
	eachSize(t, func(t *testing.T, size int) {
		for _, after := range []time.Duration{time.Second, time.Minute, time.Hour} {
			r := newRig(t, after, func(r *rig) { r.config.SortRate = 1 << 10 })
			r.mix(40, size)
			r.clock.Advance(2 * after)
			r.mix(3, size)
			r.removePrivate()
			r.clock.Advance(after)
			r.wantErased()
			r.wantArchive(0)
			if live := len(slices.Concat(r.written[archive]...)); r.sorted() > live {
				t.Errorf("sorted %d bytes, of which %d are live", r.sorted(), live)
			}
			r.clock.Advance(after)
			r.inject = func(op vfs.Op) error {
				if op.Kind == vfs.OpWrite || op.Kind == vfs.OpSync || op.Kind == vfs.OpRead {
					t.Errorf("an idle node does %v", op)
				}
				return nil
			}
			if r.clock.Advance(2 * after); r.metric(ageMetric) != 0 {
				t.Errorf("an idle node has dead bytes of %d s", r.metric(ageMetric))
			}
			r.inject = nil
		}
	})
}

func TestErasureOfSmallRecordsCopiesNothing(t *testing.T) {
	r := newRig(t, time.Minute)
	r.update(wal.Update{Group: 9, Entries: []wal.Entry{{Term: 1, Index: 1, Data: []byte(secret)}}})
	r.update(wal.Update{Group: 9, Checkpoint: &wal.Checkpoint{Term: 1, Index: 1, Machine: []byte(secret)}})
	r.mix(40, 100)
	r.update(wal.Update{Group: 9, Checkpoint: &wal.Checkpoint{Term: 1, Index: 1}})
	r.removePrivate()
	r.clock.Advance(time.Minute)
	if r.wantErased(); r.sorted() > 0 {
		t.Errorf("sorted %d bytes", r.sorted())
	}
	disk := r.disk.DurableClone()
	for _, index := range r.holders(disk, "/data/wal", "CHRONIX") {
		r.must(disk.Remove(index))
	}
	r.start(disk, 0)
	r.wantArchive(0)
}

func TestErasureCoversReusedFilesOfABusyNode(t *testing.T) {
	r := newRig(t, time.Minute)
	for range 300 {
		r.write(private, 10<<10)
	}
	r.removePrivate()
	for range 60 {
		r.write(archive, largeValue)
		r.clock.Advance(time.Second)
	}
	r.wantErased()
	r.wantArchive(0)
}

func TestErasureSurvivesRestarts(t *testing.T) {
	for _, pause := range []time.Duration{time.Hour, 100 * time.Hour} {
		r := newRig(t, 24*time.Hour)
		r.mix(10, 100)
		r.clock.Advance(time.Minute)
		r.removePrivate()
		for passed := time.Duration(0); passed < 23*time.Hour; passed += pause {
			r.start(r.disk.DurableClone(), pause)
			r.clock.Advance(10 * time.Second)
		}
		r.wantErased()
	}
}

func TestErasureSurvivesAPowerFailureAtEachSync(t *testing.T) {
	eachSize(t, func(t *testing.T, size int) {
		for _, offline := range []bool{false, true} {
			r, random := newRig(t, time.Minute), rand.New(rand.NewPCG(1, 2))
			r.mix(4, size)
			r.Janitor.Tell(janitor.Seal{})
			if r.mix(2, size); offline {
				r.must(r.logs[archive].Close())
			}
			r.removePrivate()
			var disks []*vfs.Mem
			r.inject = func(op vfs.Op) error {
				if op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir {
					disks = append(disks, r.disk.CrashClone(random))
				}
				return nil
			}
			r.clock.Advance(time.Minute)
			r.wantErased()
			r.inject = nil
			for _, disk := range disks {
				r.start(disk, 0)
				r.clock.Advance(time.Minute)
				r.wantErased()
				r.wantArchive(0)
			}
		}
	})
}

func TestErasureMovesEntriesThatGetNoCheckpoint(t *testing.T) {
	r := newRig(t, time.Minute)
	r.Janitor.Tell(janitor.Unregister{Group: archive})
	r.mix(10, largeValue)
	r.removePrivate()
	r.clock.Advance(time.Minute)
	r.wantErased()
	r.write(archive, 100)
	r.wantArchive(0)
	if r.clock.Advance(2 * time.Minute); r.metric(ageMetric) != 0 {
		t.Error("the node does not come to rest")
	}
}

func TestErasureLeavesOnlyADamagedBatch(t *testing.T) {
	r := newRig(t, time.Minute)
	r.mix(10, largeValue)
	r.Janitor.Tell(janitor.Seal{})
	name := wal.FilePath("/data/wal", 1)
	data, err := vfs.ReadFile(r.disk, name, 1<<30)
	r.must(err)
	position := int64(bytes.Index(data, []byte("value-of-1")))
	r.must(r.disk.FlipBit(name, position, 0))
	r.removePrivate()
	r.clock.Advance(time.Minute)
	r.wantErased()
	r.wantArchive(1)
	r.must(r.disk.FlipBit(name, position, 0))
	r.wantArchive(0)
}

func TestErasureNamesTheCauseOfAMissedDeadline(t *testing.T) {
	r := newRig(t, time.Minute)
	r.mix(10, largeValue)
	r.Janitor.Tell(janitor.Seal{})
	r.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpRemove && strings.HasSuffix(op.Name, "1.index") {
			return syscall.EPERM
		}
		return nil
	}
	r.removePrivate()
	r.clock.Advance(2 * time.Minute)
	if got := r.Shared.ErasureProblem(); !strings.Contains(got, "not permitted") || r.metric(ageMetric) < 100 {
		t.Errorf("got the problem %q at an age of %d s", got, r.metric(ageMetric))
	}
	r.inject = nil
	r.clock.Advance(2 * time.Minute)
	r.wantErased()
}

const reserve = 2 << 20

// fullRig returns a rig whose disk has so many bytes above the reserve, and the least free space since then.
func fullRig(t *testing.T, size int, above int64, changes ...func(*rig)) (*rig, *int64) {
	r := newRig(t, 24*time.Hour, append(changes, func(r *rig) { r.config.ReserveBytes = reserve })...)
	r.mix(200, size)
	r.disk.SetCapacity(1<<40 - r.free() + reserve + above)
	least := r.free()
	r.inject = func(vfs.Op) error {
		least = min(least, r.free())
		return nil
	}
	return r, &least
}

func TestFullDiskFreesOnePercent(t *testing.T) {
	for name, remove := range map[string]func(*rig){
		"deletion": (*rig).removePrivate,
		"trim":     func(r *rig) { r.must(r.logs[private].AdvanceStart(199)) },
	} {
		r, least := fullRig(t, largeValue/100, -reserve/8)
		if r.clock.Advance(time.Minute); !r.Space.Low() || r.sorted() > 256<<10 {
			t.Fatalf("%s: sorted %d bytes for nothing", name, r.sorted())
		}
		before := r.free()
		remove(r)
		if r.clock.Advance(6 * time.Second); r.free()-before < 2*largeValue || *least < reserve/3 {
			t.Errorf("%s: freed %d bytes, with %d free on the way", name, r.free()-before, *least)
		}
		r.wantArchive(0)
	}
}

func TestSortingLeavesTheReserve(t *testing.T) {
	r, least := fullRig(t, 6<<10, 600<<10, func(r *rig) { r.config.SortAfter = time.Second })
	if r.clock.Advance(time.Minute); *least < reserve {
		t.Errorf("only %d bytes were free", *least)
	}
	r.disk.SetCapacity(1 << 30)
	if r.clock.Advance(time.Minute); r.sorted() < 1<<20 {
		t.Errorf("sorted only %d bytes once there was space", r.sorted())
	}
}

func TestRemovedFilesWithoutRecordsDoNotStopTheLog(t *testing.T) {
	for _, suffix := range []string{".spare", ".wal"} {
		for _, rounds := range []int{0, 20} {
			r := newRig(t, time.Minute)
			r.mix(2, 100)
			r.Janitor.Tell(janitor.Seal{})
			names, err := r.disk.List("/data/wal")
			r.must(err)
			for _, name := range names {
				if strings.HasSuffix(name, suffix) && name != "0000000001.wal" {
					r.must(r.disk.Remove("/data/wal/" + name))
				}
			}
			if suffix == ".wal" {
				r.clock.Advance(time.Minute)
			}
			r.mix(rounds, 100)
			r.removePrivate()
			r.clock.Advance(time.Minute)
			r.wantErased()
			r.write(archive, 100)
			r.start(r.disk.DurableClone(), 0)
			r.wantArchive(0)
		}
	}
}

func TestHeadIsRebuiltAfterErasure(t *testing.T) {
	r := newRig(t, time.Minute)
	r.mix(10, 100)
	r.removePrivate()
	r.clock.Advance(3 * time.Minute)
	r.write(archive, 100)
	r.write(archive, 100)
	disk := r.disk.DurableClone()
	file, err := disk.OpenReadWrite(slices.Max(r.holders(disk, "/data/wal", "value-of-1")))
	r.must(err)
	_, err = file.WriteAt(make([]byte, 1024), 0)
	r.must(err)
	r.start(disk, 0)
	r.wantArchive(0)
}
