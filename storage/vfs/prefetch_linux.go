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

// cached uses cachestat, which Linux has from version 6.5 on. Older kernels report nothing as cached.
func (f *osFile) cached(offset int64) bool {
	var stat unix.Cachestat_t
	_ = f.control(func(fd int) {
		_ = unix.Cachestat(uint(fd), &unix.CachestatRange{Off: uint64(offset), Len: 1}, &stat, 0)
	})
	return stat.Cache > 0
}
