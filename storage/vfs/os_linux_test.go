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

func TestInodesThatAreMadeOnDemandAreNoShortage(t *testing.T) {
	for stat, isShort := range map[unix.Statfs_t]bool{
		{Type: unix.FUSE_SUPER_MAGIC, Files: 5000}:          false,
		{Type: unix.NFS_SUPER_MAGIC, Files: 5000}:           false,
		{Type: unix.NFS_SUPER_MAGIC, Files: 5000, Ffree: 9}: true,
		{Type: unix.EXT4_SUPER_MAGIC, Files: 5000}:          true,
	} {
		space := Space{FreeInodes: int64(stat.Ffree), TotalInodes: totalInodes(&stat)}
		if space.HasInodes(10) == isShort {
			t.Errorf("got %+v for the type %#x, want a shortage: %t", space, stat.Type, isShort)
		}
	}
}
