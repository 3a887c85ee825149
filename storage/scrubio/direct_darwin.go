package scrubio

import "golang.org/x/sys/unix"

func setDirect(fd uintptr, on bool) bool {
	value := 0
	if on {
		value = 1
	}
	_, err := unix.FcntlInt(fd, unix.F_NOCACHE, value)
	return err == nil
}

func dropPages(uintptr, int64, int) {}
