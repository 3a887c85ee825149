package janitor

import (
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// reservingDisk is a file system that keeps blocks for a privileged user.
type reservingDisk struct{ vfs.FS }

func (reservingDisk) Free(string) (vfs.Space, error) {
	return vfs.Space{Total: 1000 << 20, Free: 400 << 20, Reserved: 550 << 20}, nil
}

func TestReservedBlocksAreNotInUse(t *testing.T) {
	space := NewSpace(reservingDisk{}, "/data")
	if _, err := space.look(Limits{}, 0); err != nil {
		t.Fatal(err)
	}
	if space.Used() != 50<<20 || space.Total() != 1000<<20 {
		t.Errorf("got %d of %d bytes as used, want 50 MiB of 1000 MiB", space.Used(), space.Total())
	}
}
