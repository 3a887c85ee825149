package scrubio

import "golang.org/x/sys/unix"

// setDirect turns direct reads on or off, and reports whether the file system allows that.
func setDirect(fd uintptr, on bool) bool {
	flags := 0
	if on {
		flags = unix.O_DIRECT
	}
	_, err := unix.FcntlInt(fd, unix.F_SETFL, flags)
	return err == nil
}

// dropPages widens the range, because the kernel keeps a page that is only partly in it.
func dropPages(fd uintptr, position int64, length int) {
	page := int64(unix.Getpagesize())
	skip := position % page
	_ = unix.Fadvise(int(fd), position-skip, skip+int64(length)+page-1, unix.FADV_DONTNEED) // It is advice.
}
