package sharedlog

import (
	"errors"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestOnlyConsecutiveBatchesGetConsecutiveAddresses(t *testing.T) {
	var table streamTable
	for i, base := range []protocol.Offset{0, 10, 30} {
		table.addBatch(&file{sequence: uint32(i)}, &placed{group: 1, base: base, next: base + 10, size: 100})
	}
	runs := table.get(1).runs
	if runs[1].at != runs[0].at+100 || runs[2].at < runs[1].at+addressGap {
		t.Fatalf("got addresses %d, %d and %d, want a gap only before the last", runs[0].at, runs[1].at, runs[2].at)
	}
	if table.lacks(claimTable{1: {{1, 0, 20}}}) || !table.lacks(claimTable{1: {{1, 0, 40}}}) {
		t.Fatalf("got %v, want only the offsets from 20 to 29 missing", table.stretches(Claim{1, 0, 40}))
	}
}

func TestTheInventoryCountsOnlyADifferentCheckpointAsWritten(t *testing.T) {
	known := inventory{claims: map[wal.GroupID][]Claim{}, checkpoints: map[wal.GroupID][]byte{}}
	var written []bool
	for _, machine := range []string{"first", "first", "second"} {
		known.Checkpointed(1, []byte(machine))
		written = append(written, known.TakeWritten())
	}
	if !slices.Equal(written, []bool{true, false, true}) || len(known.claimsByWriter()[1]) != 1 {
		t.Fatalf("got %v and claims %v, want two changes and one claim", written, known.claimsByWriter())
	}
	if known.Removed(1); len(known.Owners()) > 0 || !known.TakeWritten() {
		t.Fatalf("got owners %v after the removal, want none", known.Owners())
	}
}

func TestAFileThatIsGoneGetsNoFurtherReader(t *testing.T) {
	open, f := handles{dir: directory{vfs.NewMem(), "/"}}, &file{sequence: 1}
	if err := vfs.WriteFileSync(open.dir.fs, open.dir.logPath(f), nil); err != nil {
		t.Fatal(err)
	}
	reader, err := open.acquire(f, false)
	if err != nil || open.closeForGood(f) {
		t.Fatalf("got %v, want a file that is still in use", err)
	}
	if _, err := open.acquire(f, false); !errors.Is(err, ErrGone) {
		t.Fatalf("got %v, want ErrGone", err)
	}
	if open.release(reader); len(open.open) > 0 {
		t.Fatal("got an open file after its last reader, want none")
	}
}
