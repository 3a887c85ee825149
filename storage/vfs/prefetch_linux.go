package vfs

import "golang.org/x/sys/unix"

func (f *osFile) prefetch(offset, length int64) {
	_ = f.control(func(fd int) {
		_ = unix.Fadvise(fd, offset, length, unix.FADV_WILLNEED) // without the advice, reads are only slower
	})
}

func (f *osFile) evictRange(offset, length int64) {
	_ = f.control(func(fd int) {
		_ = unix.Fadvise(fd, offset, length, unix.FADV_DONTNEED) // without the advice, the pages age out
	})
}

// cached uses cachestat, which Linux has from version 6.5 on. Where that is missing or forbidden, it tries a
// read that must not wait. A file system that supports neither reports everything as cached.
func (f *osFile) cached(offset int64) (cached bool) {
	_ = f.control(func(fd int) {
		var stat unix.Cachestat_t
		err := unix.Cachestat(uint(fd), &unix.CachestatRange{Off: uint64(offset), Len: 1}, &stat, 0)
		if cached = stat.Cache > 0; err != nil {
			_, err = unix.Preadv2(fd, [][]byte{make([]byte, 1)}, offset, unix.RWF_NOWAIT)
			cached = err != unix.EAGAIN
		}
	})
	return cached
}
