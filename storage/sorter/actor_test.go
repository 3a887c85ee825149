package sorter

import (
	"bytes"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	group   = 7
	segment = "/topics/a-0/00000000000000000000.log"
)

// bench is a sorter with a real WAL and one partition. The test plays the other actors.
type bench struct {
	t       *testing.T
	clock   *kittest.Clock
	probe   *kittest.Probe
	disk    *vfs.Mem
	fault   func(vfs.Op) error // for the segment file
	observe func(vfs.Op)       // for all files
	fs      vfs.FS
	wal     *wal.WAL
	shared  *partitionlog.Shared
	log     *partitionlog.Log
	batches []byte
}

func newBench(t *testing.T, fileBytes int64) *bench {
	system, clock := kittest.NewInline(t)
	b := &bench{t: t, clock: clock, probe: kittest.NewProbe(system, "storage"), disk: vfs.NewMem()}
	fs := vfs.NewFaulty(b.disk, func(op vfs.Op) error {
		if b.observe != nil {
			b.observe(op)
		}
		if b.fault == nil || !strings.HasSuffix(op.Name, ".log") {
			return nil
		}
		return b.fault(op)
	})
	store := sharedlog.New(fs, "/wal", func(state []byte) []sharedlog.Claim { return partitionlog.Claims(state) })
	b.fs, b.shared = fs, partitionlog.NewShared(store)
	var err error
	b.wal, err = wal.Open(fs, "/wal", wal.Options{FileBytes: fileBytes, Keeper: store})
	b.must(err)
	config := b.shared.Attach(partitionlog.DefaultConfig(), group)
	config.TopicID = [16]byte{1}
	b.log, err = partitionlog.Open(fs, "/topics/a-0", config, nil, partitionlog.Boot)
	b.must(err)
	return b
}

func (b *bench) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) spawn(c Config) {
	c.Log, c.Shared, c.Space = zerolog.Nop(), b.shared, janitor.NewSpace(b.disk, "/")
	c.FS, c.WAL, c.Janitor = b.disk, b.probe.Address, b.probe.Address
	b.probe.Spawn(b.t, "sorter", Spec(c))
}

// write appends batches of 16 KiB.
func (b *bench) write(count int) {
	for range count {
		offset := b.log.View().End()
		one := batch.Build(batch.Options{}, batch.Record{Value: bytes.Repeat([]byte{byte(offset)}, 16<<10)})
		one.Stamp(offset, 1)
		entry := wal.Entry{Term: 1, Index: uint64(offset) + 1, Data: one}
		b.must(b.wal.Append([]wal.Update{{Group: group, Entries: []wal.Entry{entry}}}))
		b.must(b.log.Append([]batch.Batch{one}))
		b.batches = append(b.batches, one...)
	}
}

// checkpoint also has the WAL hand over its current file.
func (b *bench) checkpoint() { b.checkpointLog(group, b.log, true) }

func (b *bench) checkpointLog(id wal.GroupID, log *partitionlog.Log, release bool) {
	flush, err := log.Capture()
	b.must(err)
	state, err := flush()
	b.must(err)
	checkpoint := &wal.Checkpoint{Index: uint64(log.View().End()), Term: 1, Machine: state}
	if b.must(b.wal.Append([]wal.Update{{Group: id, Checkpoint: checkpoint}})); release {
		b.must(b.wal.Release(true))
	}
	b.must(log.Checkpointed(state))
}

// sorted returns the bytes that the segment file takes.
func (b *bench) sorted() int64 {
	info, _ := b.disk.Stat(segment) // a missing file takes none
	return info.Size - info.Holes
}

func (b *bench) keptFiles() int {
	usages, err := b.shared.Store().Collect()
	b.must(err)
	return len(usages)
}

func received[T any](b *bench) bool {
	return slices.ContainsFunc(b.probe.All(), func(m any) bool { _, is := m.(T); return is })
}

// checkSorted checks that all batches are in the segment file, and that a checkpoint frees their WAL file.
func (b *bench) checkSorted() {
	b.t.Helper()
	got, err := vfs.ReadFile(b.disk, segment, 1<<30)
	if b.must(err); !bytes.Equal(got, b.batches) {
		b.t.Fatalf("the segment has %d bytes, and differs from the %d written", len(got), len(b.batches))
	}
	if !received[janitor.Wanted](b) || b.keptFiles() == 0 {
		b.t.Fatal("the sorter does not wait for a checkpoint")
	}
	b.checkpoint()
	if b.clock.Advance(lookInterval); b.keptFiles() > 0 {
		b.t.Fatal("a sorted file is still kept")
	}
}

func TestSortingKeepsToItsDelayAndRate(t *testing.T) {
	const rate = 256 << 10
	b := newBench(t, 8<<20)
	b.write(300)
	b.checkpoint()
	b.spawn(Config{After: time.Minute, Rate: rate})
	if b.clock.Advance(time.Minute); b.sorted() > 0 {
		t.Fatal("sorted before the delay was over")
	}
	for second := range int64(22) {
		if b.clock.Advance(time.Second); b.sorted() > second*rate+bufferBytes {
			t.Fatalf("sorted %d bytes in %d s", b.sorted(), second)
		}
	}
	b.checkSorted()
}

func TestARebuiltSorterRepeatsTheCopy(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpCreate, vfs.OpWrite, vfs.OpSync} {
		b := newBench(t, 8<<20)
		b.write(100)
		b.checkpoint()
		b.fault = func(op vfs.Op) error {
			if op.Kind == kind {
				panic("planted")
			}
			return nil
		}
		b.spawn(Config{After: time.Second})
		if b.clock.Advance(time.Minute); !received[kit.ChildFailed](b) {
			t.Fatalf("no panic at %s", kind)
		}
		b.fault = nil
		b.checkpoint()
		b.spawn(Config{After: time.Second})
		b.clock.Advance(time.Minute)
		b.checkSorted()
	}
}

func TestABacklogOnTheWALDiskHasPartitionsWriteTheirSegments(t *testing.T) {
	b := newBench(t, 8<<20)
	b.write(100)
	b.checkpoint()
	b.fault = func(vfs.Op) error { return syscall.ENOSPC }
	b.spawn(Config{MaxKeptBytes: 1 << 20, Rate: 1})
	if b.clock.Advance(2 * lookInterval); !received[walactor.MakeRoom](b) {
		t.Error("the sorter has not asked for space")
	}
	b.fault = nil
	if b.write(1); b.sorted() != int64(len(b.batches)/101) {
		t.Fatalf("the segment takes %d bytes, want those of the last batch", b.sorted())
	}
	b.clock.Advance(retryTime)
	b.checkSorted()
	before := b.sorted()
	if b.write(1); b.sorted() != before {
		t.Error("the partition still writes its segment")
	}
}
