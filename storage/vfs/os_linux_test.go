package vfs

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestBlocksAreCountedInTheUnitOfDf(t *testing.T) {
	for _, stat := range []unix.Statfs_t{{Bsize: 1 << 20, Frsize: 4096}, {Bsize: 4096}} {
		if got := blockBytes(&stat); got != 4096 {
			t.Errorf("got %d for %+v, want 4096", got, stat)
		}
	}
}
