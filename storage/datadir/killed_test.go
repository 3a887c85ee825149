package datadir

import (
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A process that is killed leaves in the system's memory what a power failure after that takes away. What the
// next process has read there, and goes by, must last.
func TestWhatAKilledProcessHasLeftLastsOverALaterPowerFailure(t *testing.T) {
	for seed := range uint64(2000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		disk := vfs.NewMem()
		useUntilKilled(disk, rng.IntN(60))

		power, at := (*vfs.Mem)(nil), -1 // what is left when it fails, and after how many operations that is
		d, err := Open(vfs.NewFaulty(disk, func(vfs.Op) error {
			if at--; at == 0 {
				power = disk.CrashClone(rng)
			}
			return nil
		}), dir, 1)
		must(t, err)
		voters, reached, id := len(d.InitialVoters()), d.WALPosition(), d.ID()
		at = 1 + rng.IntN(4)
		must(t, d.RecordWALPosition(WALPosition{reached.File + 1, 1, 1}))
		must(t, d.RecordWALPosition(WALPosition{reached.File + 2, 1, 1}))
		must(t, d.Close())

		d, err = Open(power, dir, 1)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if d.ID() != id || len(d.InitialVoters()) != voters || d.WALPosition().File < reached.File {
			t.Fatalf("seed %d: got %s, %d initial voters, %+v; the process before went by %s, %d initial voters, %+v",
				seed, d.ID(), len(d.InitialVoters()), d.WALPosition(), id, voters, reached)
		}
		must(t, d.Close())
	}
}

// useUntilKilled uses the directory for so many operations.
func useUntilKilled(disk *vfs.Mem, operations int) {
	d, err := Open(vfs.NewFaulty(disk, func(vfs.Op) error {
		if operations--; operations < 0 {
			return syscall.EIO
		}
		return nil
	}), dir, 1)
	if err != nil {
		return
	}
	err = d.SetInitialVoters([]InitialVoter{{1, d.ID()}})
	for file := uint64(1); err == nil && file < 6; file++ {
		err = d.RecordWALPosition(WALPosition{file, 1, 1})
	}
	_ = d.Close()
}
