package wal_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func growingOptions(fileBytes int64) wal.Options {
	o := seededOptions(1)
	o.InitialFileBytes, o.FileBytes = 16<<10, fileBytes
	return o
}

// commit appends and maintains as the owner of a log does.
func commit(t *testing.T, w *wal.WAL, u wal.Update) {
	t.Helper()
	mustAppend(t, w, u)
	if err := w.Maintain(); err != nil {
		t.Fatal(err)
	}
}

func TestFilesGrowWithUseAndNotWithRestarts(t *testing.T) {
	disk, o := vfs.NewMem(), growingOptions(1000<<10)
	for range 10 {
		if err := mustOpen(t, disk, o).Close(); err != nil {
			t.Fatal(err)
		}
	}
	wantSize(t, disk, o.InitialFileBytes)
	w := mustOpen(t, disk, o)
	for index := uint64(1); index <= 1000; index++ {
		commit(t, w, entry(index, 4000))
		if index%200 == 0 {
			commit(t, w, checkpoint(index))
		}
		if got, most := sizeOf(t, disk), min(4*o.InitialFileBytes+14*w.Stats().Written, 6*o.FileBytes); got > most {
			t.Fatalf("after entry %d the log takes %d bytes, want at most %d", index, got, most)
		}
	}
	wantSize(t, disk, o.FileBytes)
	disk = disk.DurableClone()
	mustOpen(t, disk, o)
	wantSize(t, disk, o.FileBytes)
}

func TestRestartsDoNotLeaveManySmallFiles(t *testing.T) {
	disk, o := vfs.NewMem(), growingOptions(1<<20)
	for index := range uint64(100) {
		w := mustOpen(t, disk, o)
		commit(t, w, entry(index+1, 4000))
		if files := w.Stats().Files; files > 20 {
			t.Fatalf("the log needs %d files after %d starts", files, index+1)
		}
		disk = disk.DurableClone()
	}
}

// TestTheReserveHoldsAtEachStageOfGrowth fills the log with state of groups, which every later head repeats.
func TestTheReserveHoldsAtEachStageOfGrowth(t *testing.T) {
	disk, o := vfs.NewMem(), growingOptions(1<<20)
	w := mustOpen(t, disk, o)
	for id := range wal.GroupID(40) {
		commit(t, w, wal.Update{Group: id + 3, ConfState: make([]byte, 2900)})
		full := disk.DurableClone()
		occupy(t, full, 0)
		keepsItsReserve(t, full, o, 0)
	}
}

// TestPowerFailsAtEachOperationOfGrowth also fills the disk before the next start.
func TestPowerFailsAtEachOperationOfGrowth(t *testing.T) {
	disk, o, rng := vfs.NewMem(), growingOptions(256<<10), rand.New(rand.NewPCG(1, 1))
	var synced uint64
	seen := map[vfs.OpKind]int{}
	crash := func(op vfs.Op) error {
		if synced == 0 {
			return nil
		}
		seen[op.Kind]++
		crashed := disk.CrashClone(rng)
		occupy(t, crashed, 0)
		w := mustOpen(t, crashed, o)
		state, _, err := w.Load(1)
		if err != nil || last(state) < synced {
			t.Fatalf("before %+v: the log ends at %d, %v; want %d", op, last(state), err, synced)
		}
		commit(t, w, checkpoint(last(state)))
		return nil
	}
	w := mustOpen(t, vfs.NewFaulty(disk, crash), o)
	for synced < 40 {
		mustAppend(t, w, entry(synced+1, 7000))
		synced++
		if err := w.Maintain(); err != nil {
			t.Fatal(err)
		}
	}
	commit(t, w, checkpoint(synced))
	if err := errors.Join(w.Release(false), w.Close()); err != nil {
		t.Fatal(err)
	}
	wantSize(t, disk, o.FileBytes)
	if seen[vfs.OpPreallocate] < 12 || seen[vfs.OpRemove] == 0 {
		t.Errorf("the power failed at %v, want four doublings of three spares and a removal", seen)
	}
}

func TestAnEntryLargerThanTheInitialFilesWaitsForSpace(t *testing.T) {
	disk, o := vfs.NewMem(), growingOptions(1<<20)
	w := mustOpen(t, disk, o)
	commit(t, w, entry(1, 100))

	full := disk.DurableClone()
	cramped := mustOpen(t, full, o)
	occupy(t, full, 0)
	if err := cramped.Append([]wal.Update{entry(2, 300<<10)}); !errors.Is(err, wal.ErrNoSpace) {
		t.Fatalf("got %v on a full disk, want ErrNoSpace", err)
	}
	commit(t, cramped, checkpoint(1))

	mustAppend(t, w, entry(2, 300<<10))
	disk = disk.DurableClone()
	occupy(t, disk, 0)
	w = mustOpen(t, disk, o)
	if state, _, err := w.Load(1); err != nil || last(state) != 2 {
		t.Fatalf("the log ends at %d, %v; want 2", last(state), err)
	}
	commit(t, w, checkpoint(2))
}

func TestALogWithFullSizeFilesKeepsThem(t *testing.T) {
	disk, o := vfs.NewMem(), growingOptions(256<<10)
	fixed := o
	fixed.InitialFileBytes = 0
	mustOpen(t, disk, fixed)
	disk = disk.DurableClone()
	mustOpen(t, disk, o)
	wantSize(t, disk, o.FileBytes)
}
