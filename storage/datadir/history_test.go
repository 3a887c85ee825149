package datadir

import (
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestHowFarTheLogHasComeLastsOverPowerFailures(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		disk := vfs.NewMem()
		noted := WALPosition{}
		for generation := range uint64(5) {
			left := rng.IntN(30)
			d, err := Open(vfs.NewFaulty(disk, func(vfs.Op) error {
				if left--; left < 0 {
					return syscall.EIO
				}
				return nil
			}), dir, 1)
			for file := uint64(1); err == nil; file++ {
				if got := d.WALPosition(); got != noted && file == 1 {
					t.Fatalf("seed %d, generation %d: got %+v, want %+v", seed, generation, got, noted)
				}
				next := WALPosition{File: noted.File + file, Incarnation: rng.Uint64(), Frame: noted.Frame + 10*file}
				if err = d.RecordWALPosition(next); err == nil {
					noted = next
				}
			}
			disk = disk.CrashClone(rng)
			d, err = Open(disk, dir, 1)
			if err != nil {
				t.Fatalf("seed %d, generation %d: %v", seed, generation, err)
			}
			if got := d.WALPosition(); got.File < noted.File || got.Frame < noted.Frame {
				t.Fatalf("seed %d, generation %d: got %+v, want %+v at least", seed, generation, got, noted)
			}
			noted = d.WALPosition() // a note that failed may have been written
			must(t, d.Close())
		}
	}
}

func TestAFullDiskKeepsNobodyFromGoingOn(t *testing.T) {
	disk := vfs.NewMem()
	full := false
	fsys := vfs.NewFaulty(disk, func(op vfs.Op) error {
		if full && (op.Kind == vfs.OpWrite || op.Kind == vfs.OpCreate) {
			return syscall.ENOSPC
		}
		return nil
	})
	d, err := Open(fsys, dir, 1)
	must(t, err)
	full = true
	must(t, d.RecordWALPosition(WALPosition{1, 1, 1})) // not even the file can be made
	full = false
	must(t, d.RecordWALPosition(WALPosition{2, 2, 2}))
	full = true
	must(t, d.RecordWALPosition(WALPosition{3, 3, 3}))
	must(t, d.Close())
	d = mustOpen(t, disk.DurableClone(), 1)
	if got := d.WALPosition(); got != (WALPosition{2, 2, 2}) {
		t.Errorf("got %+v, want what was noted last", got)
	}
}

func TestADamagedHistoryIsRefused(t *testing.T) {
	newer := (&history{writes: 1}).encode()
	newer[8] = historyVersion + 1
	seal(newer)
	for name, c := range map[string]struct {
		data string
		want string
	}{
		"nothing in it": {"", "damaged wal.history"},
		"cut":           {string((&history{}).encode()[:100]), "damaged wal.history"},
		"newer":         {string(newer), "start that version or a later one"},
	} {
		disk := vfs.NewMem()
		must(t, mustOpen(t, disk, 1).Close())
		must(t, vfs.WriteFileSync(disk, dir+"/"+historyName, []byte(c.data)))
		_, err := Open(disk, dir, 1)
		t.Logf("%s: %v", name, err)
		assertRefused(t, err, c.want)
	}
}

func TestADirectoryIsUsedOnceSomethingIsThere(t *testing.T) {
	disk := vfs.NewMem()
	d := mustOpen(t, disk, 1)
	expect := func(want bool, when string) {
		t.Helper()
		if used, err := d.Used("wal"); err != nil || used != want {
			t.Errorf("%s: got %v, %v, want %v", when, used, err, want)
		}
	}
	must(t, disk.MkdirAll(dir+"/wal"))
	expect(false, "a first start that was cut short")
	must(t, disk.MkdirAll(dir+"/topics"))
	expect(true, "with topics")
	must(t, disk.Remove(dir+"/topics"))
	must(t, d.JoinCluster("blue"))
	expect(true, "as a member of a cluster")
}
