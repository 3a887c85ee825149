package partitionlog

import (
	"bytes"
	"fmt"
	"maps"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestACheckpointOfABusyPartitionIsCheap counts what it takes on the disk, with a producer that has a sequence:
// the segment, the producer table and its name are made durable, and nothing else.
func TestACheckpointOfABusyPartitionIsCheap(t *testing.T) {
	var ops counter
	l := openLog(t, vfs.NewFaulty(newMem(t), ops.count), Config{TopicID: testTopic}, nil, Boot)
	sequence := int32(0)
	for round := range 4 {
		for range 30 {
			must(t, l.Append([]batch.Batch{sent(l.View().End(), 1, 0, sequence, 1)}))
			sequence++
		}
		ops = counter{}
		flush, err := l.Capture()
		must(t, err)
		state, err := flush()
		must(t, err)
		appendTo(t, l, 1) // it goes on, so its file stays open
		must(t, l.Checkpointed(state))
		want := map[vfs.OpKind]int{
			vfs.OpCreate: 1, vfs.OpWrite: 2, vfs.OpSync: 2, vfs.OpSyncDir: 1, vfs.OpRemove: 1,
		}
		if round > 0 && !maps.Equal(ops.ops, want) {
			t.Errorf("checkpoint %d: got %v, want %v", round, ops.ops, want)
		}
	}
}

// TestIndexFilesMayBeBehind opens a log whose index files end before its last batches. All of it is found, and
// what is appended then gets its entries.
func TestIndexFilesMayBeBehind(t *testing.T) {
	fs := newMem(t)
	c := Config{IndexIntervalBytes: 100, TopicID: testTopic, indexLag: 5000}
	l := openLog(t, fs, c, nil, Boot)
	state, behind := State(nil), 0
	for i := range int64(200) {
		appendTo(t, l, i)
		if i%9 > 0 {
			continue
		}
		state = checkpoint(t, l)
		s, err := format.DecodeState(state)
		must(t, err)
		if s.Active.Current.OffsetEntries < l.local.active.Current.OffsetEntries {
			behind++
		}
		again := openLog(t, fs.DurableClone(), c, state, Boot)
		same(t, again, l)
		got, want := indexOf(t, again), indexOf(t, l)
		if !bytes.Equal(got.Offsets, want.Offsets) || !bytes.Equal(got.Times, want.Times) {
			t.Fatalf("%d batches: got %d index entries after a start, want the same %d as before", i+1,
				got.Offsets.Entries(), want.Offsets.Entries())
		}
		for from := range again.View().End() {
			offset, _, _, found, err := again.View().ByTimestamp(int64(from))
			if must(t, err); !found || offset != from {
				t.Fatalf("%d batches: the record of time %d is found at %d", i+1, from, offset)
			}
		}
		appendTo(t, again, i+1, i+2, i+3)
		if got := again.local.active.Current.OffsetEntries; got <= s.Active.Current.OffsetEntries {
			t.Fatalf("%d batches: got %d index entries after more, want more than %d", i+1, got,
				s.Active.Current.OffsetEntries)
		}
	}
	if size := l.View().Size(); behind == 0 || size < 3*int64(c.indexLag) {
		t.Errorf("the index files were behind %d times in %d bytes", behind, size)
	}
	name := testDir + "/" + format.FileName(0, format.SuffixIndex)
	if file, err := fs.Stat(name); err != nil || file.Size == 0 {
		t.Errorf("the index file has %d bytes, %v", file.Size, err)
	}
}

// indexOf returns the index of the active segment as readers get it.
func indexOf(t *testing.T, l *Log) format.Indexes {
	active := l.View().span(len(l.local.segments) - 1)
	x, err := active.indexes()
	must(t, err)
	return x
}

// TestASegmentThatEndsAfterARestHasItsWholeIndex closes one with the first batch after a checkpoint that left
// the log idle.
func TestASegmentThatEndsAfterARestHasItsWholeIndex(t *testing.T) {
	fs := newMem(t)
	c := smallConfig()
	l := openLog(t, fs, c, nil, Boot)
	for l.View().Size()+130 < c.SegmentBytes {
		appendTo(t, l, int64(l.View().End()))
	}
	checkpoint(t, l)
	for l.View().Segments() == 1 {
		appendTo(t, l, int64(l.View().End()))
	}
	state := checkpoint(t, l)
	var ops counter
	again := openLog(t, vfs.NewFaulty(fs.DurableClone(), ops.count), c, state, Boot)
	first := again.View().span(0)
	if _, read := first.readIndexes(first.info.Load().Mark); !read || first.info.Load().Mark.OffsetEntries == 0 {
		t.Errorf("the index files do not have what the manifest says: %+v", first.info.Load().Mark)
	}
	same(t, again, l)
}

// TestNamesOfManyPartitionsAreMadeDurableTogether counts how often the directory that holds those of all
// partitions is synced for their first checkpoints; and loses the power after each.
func TestNamesOfManyPartitionsAreMadeDurableTogether(t *testing.T) {
	mem, synced := newMem(t), 0
	fs := vfs.NewFaulty(mem, func(op vfs.Op) error {
		if op.Kind == vfs.OpSyncDir && op.Name == "/data" {
			synced++
		}
		return nil
	})
	c := smallConfig()
	c.Handles = NewHandleCache(0, 0)
	open := func(i int) *Log {
		l, err := Open(fs, fmt.Sprintf("/data/many-%d", i), c, nil, Boot)
		must(t, err)
		appendTo(t, l, 1, 2, 3)
		return l
	}
	logs := make([]*Log, 50)
	for i := range logs {
		logs[i] = open(i)
	}
	logs = append(logs, nil)
	for i := range logs {
		if logs[i] == nil {
			logs[i] = open(i) // after the others have been synced
		}
		flush, err := logs[i].Capture()
		must(t, err)
		state, err := flush()
		must(t, err)
		again, err := Open(mem.DurableClone(), logs[i].files.dir, smallConfig(), state, Boot)
		must(t, err)
		if again.View().End() != protocol.Offset(3) {
			t.Errorf("partition %d ends at %d after a power failure, want 3", i, again.View().End())
		}
	}
	if synced != 2 {
		t.Errorf("the directory of all partitions was synced %d times, want 2", synced)
	}
}
