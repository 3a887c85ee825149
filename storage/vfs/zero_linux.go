package vfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

func (f *osFile) punch(from, to int64) (err error) {
	closed := f.control(func(fd int) {
		err = ignoreInterrupts(func() error {
			return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, to-from)
		})
	})
	return f.fail("fallocate", errors.Join(closed, err))
}

// folioBytes is the largest unit of the page cache, which is evicted only as a whole.
var folioBytes = int64(unix.Getpagesize()) * int64(unix.Getpagesize()/8)

// pageInUse cannot tell where cached cannot, nor on a file system that never evicts.
func (f *osFile) pageInUse(offset int64) bool {
	if !f.cached(offset) {
		return false
	}
	evicts := false
	_ = f.control(func(fd int) {
		var system unix.Statfs_t
		evicts = unix.Fstatfs(fd, &system) == nil &&
			uint32(system.Type) != unix.TMPFS_MAGIC && uint32(system.Type) != unix.RAMFS_MAGIC &&
			unix.Fadvise(fd, offset-offset%folioBytes, folioBytes, unix.FADV_DONTNEED) == nil
	})
	return evicts && f.cached(offset)
}
