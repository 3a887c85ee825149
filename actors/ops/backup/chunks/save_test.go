package chunks

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestChunksEndAtTheSameOffsetsInSegmentFilesAndInTheSharedLog(t *testing.T) {
	for _, inFile := range []bool{true, false} {
		l := leaderLog{view: viewOf(t, inFile, TargetBytes/3, TargetBytes/3, TargetBytes/3, TargetBytes)}
		var ends []int64
		for from := int64(0); from < 4 && len(ends) < 4; {
			chunk, _, _, err := l.pack(from, 4, nil)
			must(t, err)
			from, ends = chunk.End, append(ends, chunk.End)
		}
		if want := []int64{2, 3, 4}; !slices.Equal(ends, want) {
			t.Errorf("in a segment file %v: got chunks that end at %v, want %v", inFile, ends, want)
		}
	}
}

// viewOf returns a log that has a batch with one value for each size.
func viewOf(t *testing.T, inFile bool, sizes ...int) *partitionlog.View {
	const group = 7
	disk := vfs.NewMem()
	shared := partitionlog.NewShared(sharedlog.New(disk, "/wal", partition.Claims))
	shared.SetBacklogged(inFile)
	entries, err := wal.Open(disk, "/wal", wal.Options{FileBytes: 1 << 20, Keeper: shared.Store()})
	must(t, err)
	t.Cleanup(func() { must(t, entries.Close()) })
	must(t, vfs.MkdirAllSync(disk, "/data"))
	config := shared.Attach(partitionlog.Config{}, group)
	log, err := partitionlog.Open(disk, "/data/orders-0", config, nil, partitionlog.Boot)
	must(t, err)
	t.Cleanup(func() { must(t, log.Close()) })
	for i, size := range sizes {
		b := batch.Build(batch.Options{}, batch.Record{Value: make([]byte, size)})
		b.Stamp(protocol.Offset(i), 1)
		entry := wal.Entry{Term: 1, Index: uint64(i + 1), Data: b}
		must(t, entries.Append([]wal.Update{{Group: group, Entries: []wal.Entry{entry}}}))
		must(t, log.Append([]batch.Batch{b}))
	}
	return log.View()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
