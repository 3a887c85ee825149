package janitor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestInodesHaveTheThresholdsOfBytes(t *testing.T) {
	disk := vfs.NewMem()
	space := NewSpace(disk, "/")
	for i := range 100_000 {
		if _, err := disk.Create(fmt.Sprint("/", i)); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		free              int64
		low, scarce, fits bool
	}{
		{free: 1280, fits: true}, {free: 1024}, {free: 1023, low: true}, {free: 511, low: true, scarce: true},
		{free: 1279, low: true}, {free: 1280, fits: true}, {free: 0, low: true, scarce: true},
		{free: -100_000, fits: true}, // This removes the limit.
	} {
		disk.SetInodes(100_000 + step.free)
		if _, err := space.look(LimitsFor(1<<20), 0); err != nil {
			t.Fatal(err)
		}
		named := strings.Contains(fmt.Sprint(space.Shortage()), fmt.Sprintf("%d of %d inodes", step.free, 100_000+step.free))
		if space.Low() != step.low || named != step.low || space.Scarce() != step.scarce || space.Fits(1) != step.fits {
			t.Errorf("want %+v, got %v, scarce %t, fits %t", step, space.Shortage(), space.Scarce(), space.Fits(1))
		}
	}
}

func TestPartitionsLeaveTheLastInodesAndMayStillReplaceFiles(t *testing.T) {
	disk := vfs.NewMem()
	disk.SetInodes(1600)
	shards := []vfs.FS{NewSpace(disk, "/").Guard(disk), NewSpace(disk, "/").Guard(disk)}
	for i := range 2000 {
		if _, err := shards[i%2].Create(fmt.Sprint("/", i)); err != nil && !vfs.IsNoSpace(err) {
			t.Fatal(err)
		}
	}
	if space, _ := disk.Free("/"); space.FreeInodes != 100 {
		t.Errorf("got %d free inodes, want 100", space.FreeInodes)
	}
	if err := shards[0].MkdirAll("/new"); !vfs.IsNoSpace(err) {
		t.Errorf("a new directory: got %v", err)
	}
	if err := vfs.WriteFileSync(shards[0], "/0", []byte("new")); err != nil {
		t.Errorf("a replaced file: got %v", err)
	}
}

func TestTheGuardAsksNothingWhileInodesAbound(t *testing.T) {
	for _, inodes := range []int64{0, 1 << 20} {
		disk := vfs.NewMem()
		disk.SetInodes(inodes)
		space := NewSpace(disk, "/")
		space.Scarce()
		seen := space.recent.Load()
		for i := range 1000 {
			if _, err := space.Guard(disk).Create(fmt.Sprint("/", i)); err != nil || space.recent.Load() != seen {
				t.Fatalf("file %d with %d inodes: got %v, or a call of Free", i, inodes, err)
			}
		}
	}
}
