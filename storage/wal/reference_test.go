package wal_test

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// In the log that version 2 wrote, the three entries of referringGroup refer to the file elsewhere.
const (
	version2       = "testdata/v2"
	elsewhere      = "/topics/t-0/0.log"
	referringGroup = 77
)

// wantMigrated opens a log, and checks that it needs no other file after a power failure.
func wantMigrated(t *testing.T, disk *vfs.Mem, want string) {
	t.Helper()
	mustOpen(t, disk, seededOptions(100))
	disk = disk.DurableClone()
	must(t, disk.Remove(elsewhere))
	for seed := range uint64(2) {
		if got := describe(t, mustOpen(t, disk, seededOptions(101+seed))); got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	}
}

func TestMigrationOfReferencesSurvivesACrashAtEveryOperation(t *testing.T) {
	golden, want := goldenDisk(t, version2)
	for cut, done := 0, false; !done; cut++ {
		disk, left := golden.DurableClone(), cut
		_, err := wal.Open(vfs.NewFaulty(disk, func(vfs.Op) error {
			if left--; left < 0 {
				return errPowerCut
			}
			return nil
		}), dir, seededOptions(2))
		if done = left >= 0; done {
			must(t, err)
		}
		t.Logf("crash after %d operations", cut)
		for seed := range uint64(3) {
			wantMigrated(t, disk.CrashClone(rand.New(rand.NewPCG(seed, uint64(cut)))), want)
		}
		wantMigrated(t, disk, want)
	}
}

func TestDamagedReferenceConcernsOneGroupUntilItsFileIsRestored(t *testing.T) {
	damages := map[string]func(*vfs.Mem, []byte) error{
		"flipped bit":  func(disk *vfs.Mem, _ []byte) error { return disk.FlipBit(elsewhere, 400, 3) },
		"missing file": func(disk *vfs.Mem, _ []byte) error { return disk.Remove(elsewhere) },
		"short file": func(disk *vfs.Mem, data []byte) error {
			return vfs.WriteFileSync(disk, elsewhere, data[:len(data)-1])
		},
	}
	for what, damage := range damages {
		t.Run(what, func(t *testing.T) {
			disk, want := goldenDisk(t, version2)
			intact, err := vfs.ReadFile(disk, elsewhere, 1<<20)
			must(t, err)
			must(t, damage(disk, intact))
			for seed := range uint64(3) {
				o := seededOptions(2 + seed)
				o.FileBytes = 1 << 20 // so that each start also gathers the old files
				w := mustOpen(t, disk, o)
				for _, id := range w.Groups() {
					_, _, err := w.Load(id)
					if id != referringGroup {
						must(t, err)
					} else if corrupt, is := errors.AsType[*wal.CorruptError](err); !is || corrupt.File != elsewhere {
						t.Errorf("got %v, want %s to be corrupt", err, elsewhere)
					}
				}
			}
			must(t, vfs.WriteFileSync(disk, elsewhere, intact))
			must(t, disk.SyncDir("/topics/t-0"))
			wantMigrated(t, disk, want)
		})
	}
}

func TestFailedMigrationLeavesALogOfVersion2(t *testing.T) {
	disk, want := goldenDisk(t, version2)
	_, err := wal.Open(vfs.NewFaulty(disk, func(op vfs.Op) error {
		if op.Name == elsewhere {
			return errPowerCut
		}
		return nil
	}), dir, seededOptions(2))
	if err == nil {
		t.Fatal("the log opens although it cannot copy what it refers to")
	}
	newestVersion := func() (version byte) {
		names, err := disk.List(dir)
		must(t, err)
		for _, name := range names {
			if strings.HasSuffix(name, ".wal") {
				data, err := vfs.ReadFile(disk, dir+"/"+name, 1<<20)
				must(t, err)
				version = data[8]
			}
		}
		return version
	}
	if got := newestVersion(); got != 2 {
		t.Errorf("got version %d after the failure, want 2", got)
	}
	wantMigrated(t, disk, want)
	if got := newestVersion(); got != 3 {
		t.Errorf("got version %d after the migration, want 3", got)
	}
}
