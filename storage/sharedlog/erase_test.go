package sharedlog

import (
	"bytes"
	"errors"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// partlyDeadFile keeps a file without an index. Its last frame has a live batch of group 1, and the dead
// batch of group 2 that it returns.
func partlyDeadFile(t *testing.T) (*fixture, batch.Batch) {
	f := newFixture(t)
	var updates []wal.Update
	for _, group := range []wal.GroupID{1, 2} {
		b := batch.Build(batch.Options{}, batch.Record{Value: bytes.Repeat([]byte{byte(group)}, 10_000)})
		f.batches[group] = []batch.Batch{b}
		updates = append(updates, wal.Update{Group: group, Entries: []wal.Entry{{Term: 1, Index: 1, Data: b}}})
	}
	f.write(3, 43_000) // The next frame fills the file.
	f.update(updates...)
	f.write(3, 5000)
	f.claim(3, 0)
	f.claim(1, 0)
	f.claim(2, 1)
	f.must(f.log.Release(true))
	delete(f.batches, 2)
	return f, updates[1].Entries[0].Data
}

func TestTornBlankCostsNoLiveBatch(t *testing.T) {
	f, _ := partlyDeadFile(t)
	if _, err := f.Blank(1); !errors.Is(err, ErrInUse) {
		t.Fatalf("got %v for a file without an index", err)
	}
	f.must(f.WriteIndexes())
	var disks []*vfs.Mem
	f.inject = func(op vfs.Op) error {
		for op.Kind == vfs.OpSync && len(disks) < 50 {
			disks = append(disks, f.disk.CrashClone(f.rng))
		}
		return nil
	}
	_, err := f.Blank(1)
	f.must(err)
	for _, disk := range disks {
		f.start(disk)
		f.wantAll()
	}
}

func TestBlankedBatchIsGoneAndNotDamaged(t *testing.T) {
	f, dead := partlyDeadFile(t)
	f.must(f.WriteIndexes())
	_, err := f.Blank(1)
	f.must(err)
	if _, err := f.pieces(2, 0, len(dead)); !errors.Is(err, ErrGone) {
		t.Errorf("got %v", err)
	}
}

func TestFileWithADamagedHeaderIsErased(t *testing.T) {
	f, dead := partlyDeadFile(t)
	f.must(errors.Join(f.disk.FlipBit(firstLog, 25, 0), f.Replace(1)))
	if data, err := vfs.ReadFile(f.disk, firstLog, 1<<20); err != nil || bytes.Contains(data, dead[100:200]) {
		t.Errorf("the dead batch has stayed: %v", err)
	}
	f.start(f.disk.DurableClone())
	f.wantAll()
}
