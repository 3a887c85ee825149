package vfs

import "golang.org/x/sys/unix"

// File systems that write every block to a new place, by their type in statfs. btrfs does too, unless a file
// was marked while it was empty. xfs does it only for blocks that a copy shares with its original.
const (
	zfsMagic      = 0x2fc12fc1
	bcachefsMagic = 0xca451a4e
	nocowFlag     = 0x00800000 // FS_NOCOW_FL
)

func typeOf(fd int) int64 {
	var stat unix.Statfs_t
	if ignoreInterrupts(func() error { return unix.Fstatfs(fd, &stat) }) != nil {
		return 0 // nothing is known of it then
	}
	return int64(uint32(stat.Type)) // some systems have a signed 32-bit number there
}

// Rewriting implements RewritingOf for the real file system.
func (f *osFile) Rewriting() (is Rewriting) {
	_ = f.control(func(fd int) { // a closed file has no blocks to overwrite
		switch typeOf(fd) {
		case zfsMagic, bcachefsMagic:
			is = AlwaysCopied
		case unix.BTRFS_SUPER_MAGIC:
			if flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS); err == nil && flags&nocowFlag == 0 {
				is = Copied
			}
		}
	})
	return is
}

// keepInPlace marks an empty file on btrfs so that it is overwritten in place: otherwise allocating space for
// it is useless. The mark also switches off the file system's checksums for it.
func keepInPlace(fd int) {
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) != nil || stat.Size > 0 || typeOf(fd) != unix.BTRFS_SUPER_MAGIC {
		return
	}
	if flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS); err == nil {
		_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags|nocowFlag)) // RewritingOf tells
	}
}
