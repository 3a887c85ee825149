package vfs

import (
	"fmt"
	"math"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/internal/liveness"
)

// New files are accessible only to their owner, because records may be confidential.
const (
	fileMode = 0o600
	dirMode  = 0o700
)

// OS returns the real file system.
func OS() FS { return osFS{} }

type osFS struct{}

func (osFS) Open(name string) (File, error) { return opened(osOpen(name, os.O_RDONLY)) }

func (osFS) Create(name string) (File, error) {
	return opened(osOpen(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC))
}

func (osFS) OpenReadWrite(name string) (File, error) { return opened(osOpen(name, os.O_RDWR)) }

func (osFS) Remove(name string) error {
	liveness.Advance()
	return os.Remove(name)
}

func (osFS) Rename(from, to string) error {
	liveness.Advance()
	return os.Rename(from, to)
}

func (osFS) MkdirAll(dir string) error {
	liveness.Advance()
	return os.MkdirAll(dir, dirMode)
}

func (osFS) List(dir string) ([]string, error) {
	liveness.Advance()
	handle, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer handle.Close()
	names, err := handle.Readdirnames(-1)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	return names, nil
}

func (osFS) Stat(name string) (Info, error) {
	liveness.Advance()
	info, err := os.Stat(name)
	if err != nil {
		return Info{}, err
	}
	return Info{Size: info.Size(), ModTime: info.ModTime(), IsDir: info.IsDir(), Holes: holes(info)}, nil
}

// holes compares the length of a file with its blocks, which are counted in units of 512 bytes everywhere.
func holes(info os.FileInfo) int64 {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() {
		return 0
	}
	return max(info.Size()-int64(stat.Blocks)*512, 0)
}

func (osFS) OpenDir(dir string) (Dir, error) {
	liveness.Advance()
	handle, err := os.Open(dir)
	if err != nil {
		return nil, err // not handle: a nil pointer would be a Dir that is not nil
	}
	return handle, nil
}

func (f osFS) SyncDir(dir string) error {
	handle, err := f.OpenDir(dir)
	if err != nil {
		return err
	}
	err = handle.Sync()
	if closeErr := handle.Close(); err == nil {
		err = closeErr
	}
	return err
}

func (osFS) Lock(name string) (File, error) {
	handle, err := osOpen(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	var lockErr error
	err = handle.control(func(fd int) { lockErr = unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB) })
	if err != nil {
		lockErr = err
	}
	if lockErr == nil {
		return handle, nil
	}
	_ = handle.Close() // nothing was written; the reason worth telling is lockErr
	if lockErr == unix.EWOULDBLOCK {
		lockErr = ErrLocked
	}
	return nil, fmt.Errorf("lock %s: %w", name, lockErr)
}

func (osFS) Free(name string) (Space, error) {
	liveness.Advance()
	var stat unix.Statfs_t
	if err := ignoreInterrupts(func() error { return unix.Statfs(name, &stat) }); err != nil {
		return Space{}, &os.PathError{Op: "statfs", Path: name, Err: err}
	}
	block := blockBytes(&stat)
	return Space{
		Free: int64(stat.Bavail) * block, Total: int64(stat.Blocks) * block,
		Reserved:   max(int64(stat.Bfree)-int64(stat.Bavail), 0) * block,
		FreeInodes: int64(min(stat.Ffree, math.MaxInt64)), TotalInodes: totalInodes(&stat),
		FileSystem: uint64(uint32(stat.Fsid.Val[0]))<<32 | uint64(uint32(stat.Fsid.Val[1])),
		IsRoot:     isOnRootDevice(name),
	}, nil
}

// totalInodes returns 0 for a file system that makes inodes on demand, and reports the number of its files
// with none free. CephFS does that by way of FUSE or NFS. A local file system that reports this is full.
func totalInodes(stat *unix.Statfs_t) int64 {
	if stat.Ffree == 0 && isServed(stat) {
		return 0
	}
	return int64(min(stat.Files, math.MaxInt64))
}

// isOnRootDevice compares devices, since an overlay may report the Fsid of the file system that also has the
// container's volumes.
func isOnRootDevice(name string) bool {
	var file, root unix.Stat_t
	return unix.Stat(name, &file) == nil && unix.Stat("/", &root) == nil && file.Dev == root.Dev
}

// ignoreInterrupts repeats a system call that a signal interrupted; the Go runtime sends itself signals all
// the time.
func ignoreInterrupts(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}
