package vfs

import (
	"errors"
	"sync"
	"unsafe"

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

// evictsPages reports whether a file lies in the blocks of a local disk, so that its unused pages can be
// evicted, and whether pageInUse can see that. Such a file system refuses an unknown flag of FIEMAP with
// EBADR, and others refuse the call. The type of the file system would not show what lies below an overlay.
func evictsPages(fd uintptr) bool {
	const fiemap, unknownFlag = 0xc020660b, 1 << 20
	request := struct {
		_, length      uint64
		flags, _, _, _ uint32
	}{length: 1, flags: unknownFlag}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, fiemap, uintptr(unsafe.Pointer(&request)))
	return errno == unix.EBADR && hasMincore()
}

// hasMincore reports whether the process may call mincore, which a seccomp filter can refuse with any error.
// The kernel accepts an empty range.
var hasMincore = sync.OnceValue(func() bool {
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, 0, 0, 0)
	return errno == 0
})

// pageInUse tries to evict the page with an offset, and reports whether it may have stayed. It uses mincore,
// because cachestat needs Linux 6.5 and does not see through an overlay.
func pageInUse(fd uintptr, offset int64) bool {
	size := unix.Getpagesize()
	_ = unix.Fadvise(int(fd), offset-offset%folioBytes, folioBytes, unix.FADV_DONTNEED) // The page then stays.
	page, err := unix.Mmap(int(fd), offset-offset%int64(size), size, unix.PROT_NONE, unix.MAP_SHARED)
	if err != nil {
		return true
	}
	var resident byte
	_, _, errno := unix.Syscall(unix.SYS_MINCORE,
		uintptr(unsafe.Pointer(&page[0])), uintptr(size), uintptr(unsafe.Pointer(&resident)))
	return unix.Munmap(page) != nil || errno != 0 || resident&1 != 0
}
