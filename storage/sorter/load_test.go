package sorter

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// steadyLoad writes 64 KiB a second for a while, and returns the highest backlog. The appends take longer
// whenever the sorter works.
func (b *bench) steadyLoad(d time.Duration) (highest int64) {
	for range d / time.Second {
		b.write(4)
		b.checkpoint()
		b.clock.Advance(time.Second)
		b.shared.Appends().Observe(time.Millisecond + time.Duration(b.sorted()))
		highest = max(highest, b.shared.Sorting().Backlog)
	}
	return highest
}

func TestBacklogIsBoundedUnderASteadyLoad(t *testing.T) {
	const after, rate = 20 * time.Second, 64 << 10
	b := newBench(t, 128<<10)
	b.spawn(Config{After: after, pace: pace.Config{Floor: rate / 64, Window: time.Minute, MinGrowth: 1 << 20}})
	early, late := b.steadyLoad(100*time.Second), b.steadyLoad(100*time.Second)
	if bound := rate * int64(after/time.Second); early == 0 || late > bound || b.shared.Sorting().Growing {
		t.Errorf("got backlogs of %d and then %d bytes, want at most %d", early, late, bound)
	}
	if unsorted := int64(len(b.batches)) - b.sorted(); unsorted > 2*rate*int64(after/time.Second) {
		t.Errorf("%d bytes are not sorted", unsorted)
	}
}

func TestBacklogAboveAnOperatorsRateIsReportedAsGrowing(t *testing.T) {
	const rate = 16 << 10
	b := newBench(t, 128<<10)
	b.spawn(Config{After: time.Second, Rate: rate, pace: pace.Config{Window: time.Minute, MinGrowth: 1 << 20}})
	b.steadyLoad(100 * time.Second)
	if got := b.shared.Sorting(); !got.Growing || !got.Fixed || b.sorted() > 100*rate+minCopyBytes {
		t.Errorf("got %+v after sorting %d bytes", got, b.sorted())
	}
}

func TestSortingYieldsToAppends(t *testing.T) {
	const after, floor, seconds = time.Hour, 256 << 10, 12
	sorted := func(latency time.Duration) int64 {
		b := newBench(t, 8<<20)
		b.write(440)
		b.checkpoint()
		b.spawn(Config{After: after, pace: pace.Config{Floor: floor}})
		for b.sorted() == 0 {
			b.shared.Appends().Observe(time.Millisecond)
			b.clock.Advance(time.Second)
		}
		for range seconds {
			b.shared.Appends().Observe(latency)
			b.clock.Advance(time.Second)
		}
		return b.sorted()
	}
	free, slowed := sorted(time.Millisecond), sorted(10*time.Millisecond)
	if slowed < seconds*floor || slowed > free*3/4 {
		t.Errorf("sorted %d bytes beside slowed appends, and %d beside others", slowed, free)
	}
}

// addLogs adds partitions with one checkpointed batch each, and returns their segment files and that batch.
func (b *bench) addLogs(count int) (segments []string, written batch.Batch) {
	written = batch.Build(batch.Options{LeaderEpoch: 1}, batch.Record{Value: []byte("value")})
	for i := range count {
		id, dir := wal.GroupID(group+1+i), fmt.Sprint("/topics/b-", i)
		config := b.shared.Attach(partitionlog.DefaultConfig(), id)
		config.TopicID = [16]byte{2}
		log, err := partitionlog.Open(b.fs, dir, config, nil, partitionlog.Boot)
		b.must(err)
		b.must(b.wal.Append([]wal.Update{{Group: id, Entries: []wal.Entry{{Term: 1, Index: 1, Data: written}}}}))
		b.must(log.Append([]batch.Batch{written}))
		b.checkpointLog(id, log, false)
		segments = append(segments, path.Join(dir, path.Base(segment)))
	}
	b.must(b.wal.Release(true))
	return segments, written
}

func TestAPanicDuringAFlushCostsOnlyARepeatedCopy(t *testing.T) {
	for failing := range int32(3) {
		b := newBench(t, 8<<20)
		segments, written := b.addLogs(stepFiles + 2)
		syncs := int32(0)
		b.fault = func(op vfs.Op) error {
			if op.Kind == vfs.OpSync {
				if syncs++; syncs == 1+failing*stepFiles/2 {
					panic("planted")
				}
			}
			return nil
		}
		b.spawn(Config{After: time.Second})
		if b.clock.Advance(time.Minute); received[kit.ChildFailed](b) {
			b.spawn(Config{After: time.Second})
			b.clock.Advance(time.Minute)
		}
		for i, name := range segments {
			got, err := vfs.ReadFile(b.disk, name, 1<<10)
			if b.must(err); !bytes.Equal(got, written) || !b.shared.Releasing(wal.GroupID(group+1+i)) {
				t.Errorf("after a panic at fsync %d, %s is not sorted", 1+failing*stepFiles/2, name)
			}
		}
	}
}

func TestPreloadReadsFilesInOrderWithinItsLimits(t *testing.T) {
	b := newBench(t, 8<<20)
	b.write(1)
	b.checkpoint()
	store := b.shared.Store()
	usages, err := store.Collect()
	b.must(err)
	var positions []int64
	b.observe = func(op vfs.Op) {
		if op.Kind == vfs.OpRead && path.Ext(op.Name) == ".wal" {
			positions = append(positions, op.Offset>>10)
		}
	}
	p, buffer := preload{files: usages}, make([]byte, 4<<10)
	const limit = 10 << 10
	steps := []int64{p.step(store, limit, buffer), p.step(store, limit, buffer), p.step(store, limit, buffer)}
	if !slices.Equal(steps, []int64{limit, limit, 0}) || !slices.Equal(positions, []int64{0, 4, 8, 10, 14, 18}) {
		t.Errorf("got steps of %v bytes, and reads at %v KiB", steps, positions)
	}
}

func TestWhatAPassHasLeftIsSortedSoon(t *testing.T) {
	b := newBench(t, 8<<20)
	b.write(1)
	b.addLogs(1)
	b.checkpoint()
	b.fault = func(op vfs.Op) error {
		if op.Name == segment {
			return syscall.ENOSPC
		}
		return nil
	}
	b.spawn(Config{After: time.Second})
	for !received[walactor.MakeRoom](b) {
		b.clock.Advance(time.Second)
	}
	b.fault = nil
	if b.clock.Advance(2 * lookInterval); b.sorted() == 0 {
		t.Error("the batch still waits")
	}
}
