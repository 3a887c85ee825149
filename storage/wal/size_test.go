package wal_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// occupy has somebody else take all of the disk but some bytes.
func occupy(t *testing.T, disk *vfs.Mem, leave int64) {
	t.Helper()
	disk.SetCapacity(0)
	space, err := disk.Free("/")
	if err != nil {
		t.Fatal(err)
	}
	disk.SetCapacity(max(space.Total-space.Free, 1) + leave)
}

// keepsItsReserve reports whether a log with entries up to last works as it has to on a full disk: through
// starts and crashes it takes small updates without end, and no more entries than it has space for.
func keepsItsReserve(t *testing.T, disk *vfs.Mem, o wal.Options, last uint64) (*vfs.Mem, uint64) {
	t.Helper()
	for start := range uint64(4) {
		disk = disk.DurableClone()
		o.Incarnation = seededOptions(100 + start + last).Incarnation
		w := mustOpen(t, disk, o)
		last = fillUp(t, w, last)
		for n := range uint64(2000) {
			mustAppend(t, w, wal.Update{Group: 2, Hard: &wal.HardState{Term: n}})
		}
		if start%2 == 0 {
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	return disk, last
}

// TestTheReserveHoldsWhenTheSizeOfFilesIsChanged: files of the size before lie beside the new ones.
func TestTheReserveHoldsWhenTheSizeOfFilesIsChanged(t *testing.T) {
	for _, sizes := range [][2]int64{{16 << 10, 256 << 10}, {256 << 10, 16 << 10}, {32 << 10, 48 << 10}} {
		for _, live := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d to %d, live %v", sizes[0], sizes[1], live), func(t *testing.T) {
				disk, o := vfs.NewMem(), seededOptions(1)
				o.FileBytes = sizes[0]
				w := mustOpen(t, disk, o)
				last := uint64(0)
				for last < 600 { // several files of either size
					last++
					mustAppend(t, w, entry(last, 1000))
				}
				if !live {
					mustAppend(t, w, checkpoint(last))
				}
				if err := w.Close(); err != nil {
					t.Fatal(err)
				}
				occupy(t, disk, 0)
				o.FileBytes = sizes[1]
				disk, last = keepsItsReserve(t, disk, o, last)

				disk.SetCapacity(0)
				w = mustOpen(t, disk, o)
				mustAppend(t, w, checkpoint(last))
				for range 3 * sizes[1] / 1000 { // through each file once
					last++
					mustAppend(t, w, entry(last, 1000))
				}
				mustAppend(t, w, checkpoint(last))
				if err := errors.Join(w.Release(false), w.Maintain(), w.Close()); err != nil {
					t.Fatal(err)
				}
				wantSize(t, disk, sizes[1])
			})
		}
	}
}

// wantSize checks that all files have a size once there is space.
func wantSize(t *testing.T, disk *vfs.Mem, want int64) {
	t.Helper()
	names, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if info, err := disk.Stat(path.Join(dir, name)); err != nil || info.Size != want {
			t.Errorf("%s has %d bytes, %v; want %d", name, info.Size, err, want)
		}
	}
}

// TestNoOrderOfSizesStartsAndFullDisksBreaksTheLog draws them at random.
func TestNoOrderOfSizesStartsAndFullDisksBreaksTheLog(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			disk, last := vfs.NewMem(), uint64(0)
			for start := range uint64(15) {
				o := seededOptions(seed<<20 + start)
				o.FileBytes = 16 << 10 << random.IntN(5)
				o.InitialFileBytes = int64(seed%2) * 16 << 10
				w := mustOpen(t, disk, o)
				for range random.IntN(30) {
					last = randomStep(t, disk, w, random, last)
				}
				if state, _, err := w.Load(1); err != nil || state.Checkpoint.Index+uint64(len(state.Entries)) != last {
					t.Fatalf("start %d: got %d entries after %d, %v; want the last to be %d",
						start, len(state.Entries), state.Checkpoint.Index, err, last)
				}
				if random.IntN(2) == 0 {
					if err := w.Close(); err != nil {
						t.Fatal(err)
					}
				}
				disk = disk.DurableClone()
			}
		})
	}
}

func randomStep(t *testing.T, disk *vfs.Mem, w *wal.WAL, random *rand.Rand, last uint64) uint64 {
	t.Helper()
	switch random.IntN(8) {
	case 0:
		disk.SetCapacity(0)
	case 1, 2:
		occupy(t, disk, random.Int64N(100<<10))
	case 3:
		for n := range uint64(200) {
			mustAppend(t, w, wal.Update{Group: 2, Hard: &wal.HardState{Term: n}})
		}
	case 4:
		if last > 0 {
			mustAppend(t, w, checkpoint(last))
		}
	case 5:
		if err := errors.Join(w.Maintain(), w.Release(false)); err != nil && !errors.Is(err, wal.ErrNoSpace) {
			t.Fatal(err)
		}
	default:
		for range random.IntN(40) {
			err := w.Append([]wal.Update{entry(last+1, random.IntN(20<<10))})
			if errors.Is(err, wal.ErrNoSpace) {
				break
			}
			if err = errors.Join(err, w.Sync()); err != nil {
				t.Fatal(err)
			}
			last++
		}
	}
	return last
}

// TestTheReserveGrowsWithTheGroups: their state is the head of each file, which may need more than a file of
// the size that is set.
func TestTheReserveGrowsWithTheGroups(t *testing.T) {
	disk, o := vfs.NewMem(), seededOptions(1)
	w := mustOpen(t, disk, o)
	for id := range wal.GroupID(1000) { // a head of more than 100 KB for files of 16 KB
		mustAppend(t, w, wal.Update{Group: id + 3, ConfState: make([]byte, 60)})
		if err := w.Maintain(); err != nil {
			t.Fatal(err)
		}
	}
	last := uint64(0)
	for last < 50 {
		last++
		mustAppend(t, w, entry(last, 1000))
	}
	occupy(t, disk, 0)
	keepsItsReserve(t, disk, o, last)
}

// sparse is a disk on which a copy has left out the zeros of all files, and that is full.
type sparse struct{ vfs.FS }

func (s sparse) Stat(name string) (vfs.Info, error) {
	info, err := s.FS.Stat(name)
	info.Holes = info.Size / 2
	return info, err
}

// TestAFileWithHolesIsNoReserve: the copy of a data directory may lack the space that the files seem to have.
func TestAFileWithHolesIsNoReserve(t *testing.T) {
	disk, o := vfs.NewMem(), seededOptions(1)
	w := mustOpen(t, disk, o)
	mustAppend(t, w, entry(1, 1000))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	full := vfs.NewFaulty(sparse{disk}, vfs.NoSpaceFrom(0))
	if _, err := wal.Open(full, dir, o); !errors.Is(err, wal.ErrNoSpace) {
		t.Fatalf("got %v, want %v", err, wal.ErrNoSpace)
	}
	mustAppend(t, mustOpen(t, sparse{disk}, o), entry(2, 1000))
}
