package vfs

import (
	"time"

	"golang.org/x/sys/unix"
)

// Birth implements BirthOf with statx.
func (f *osFile) Birth() (birth int64) {
	_ = f.control(func(fd int) { // nothing is known of a closed file
		var stat unix.Statx_t
		err := ignoreInterrupts(func() error {
			return unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &stat)
		})
		if err == nil && stat.Mask&unix.STATX_BTIME != 0 {
			birth = time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)).UnixNano()
		}
	})
	return birth
}
