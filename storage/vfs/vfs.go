package vfs

import (
	"errors"
	"io"
	"io/fs"
	"syscall"
	"time"
)

// FS is a file system. All methods may be called from any goroutine. Errors about a name wrap
// fs.ErrNotExist or fs.ErrExist where that is the reason.
type FS interface {
	// Open opens an existing file for reading only.
	Open(name string) (File, error)
	// Create opens name for reading and writing. It makes the file if it does not exist and empties it if
	// it does.
	Create(name string) (File, error)
	// OpenReadWrite opens an existing file for reading and writing and leaves its content alone.
	OpenReadWrite(name string) (File, error)
	// Remove removes a file or an empty directory. Open handles of a removed file stay usable.
	Remove(name string) error
	// Rename atomically renames a file or directory. It replaces an existing file with the new name.
	Rename(from, to string) error
	// MkdirAll makes a directory and the missing ones above it. See [MkdirAllSync] for the durable variant.
	MkdirAll(dir string) error
	// List returns the names of the entries of a directory in ascending order.
	List(dir string) ([]string, error)
	// Stat describes a file or a directory.
	Stat(name string) (Info, error)
	// SyncDir fsyncs a directory, which makes the creation, renaming and removal of its entries durable.
	SyncDir(dir string) error
	// OpenDir opens a directory, so that it can be synced repeatedly without opening another file descriptor.
	OpenDir(dir string) (Dir, error)
	// Lock opens name like OpenReadWrite, creating it if necessary, and takes an exclusive lock. The lock is
	// released when the returned file is closed or the process ends. If the lock is held elsewhere, Lock
	// fails at once with [ErrLocked].
	Lock(name string) (File, error)
	// Free returns the free and total space of the file system that holds name.
	Free(name string) (Space, error)
}

// File is an open file. Reads and writes carry their position, so any number of goroutines may share one.
type File interface {
	io.ReaderAt // io.EOF when fewer bytes than asked for are left
	io.WriterAt
	io.Closer

	// WritevAt writes all buffers one after the other from offset on and returns the number of bytes
	// written, which is less than the sum only together with an error. It does not keep or change the
	// slices.
	WritevAt(buffers [][]byte, offset int64) (int, error)
	// Sync makes the written data, and the length, durable (fdatasync). After an error it must not be tried
	// again.
	Sync() error
	// WriteBack asks the system to begin writing a range to the disk, so that a later Sync has little left to
	// do and does not block other users of the disk. It makes nothing durable, and does nothing where the
	// system cannot do that. An error is that of a write: the range may be lost, and a later Sync need not
	// report that again.
	WriteBack(offset, length int64) error
	// Truncate sets the length. Bytes beyond an earlier end read as zero.
	Truncate(size int64) error
	// Preallocate reserves disk space up to size and makes the file at least that long; the new bytes read as
	// zero. If the disk is too full, it returns an error that satisfies [IsNoSpace].
	Preallocate(size int64) error
	// Size returns the length in bytes.
	Size() (int64, error)
	// Evict asks the system to drop the file's synced pages from the page cache. Later reads then come from
	// the disk, and not from pages whose write-back has failed. It is best effort and never fails.
	Evict()
	// Fd returns the file descriptor, for calls such as sendfile, and false if the file has none.
	Fd() (uintptr, bool)
}

// Dir is an open directory.
type Dir interface {
	// Sync makes the entries of the directory durable, like [FS.SyncDir].
	Sync() error
	io.Closer
}

// Info describes a file or directory.
type Info struct {
	Size    int64
	ModTime time.Time
	IsDir   bool
	// Holes is the number of bytes of a sparse file that have no disk blocks, so that writing them needs free
	// space. It is 0 if the system does not report it.
	Holes int64
}

// Space is the size of a file system in bytes. Free is the space available to an unprivileged user.
type Space struct {
	Free, Total int64
	Reserved    int64 // the part of Total that is unused, but kept by the file system for a privileged user
	// Each file and directory takes an inode. TotalInodes is 0 if the file system has no limit, as on btrfs.
	FreeInodes, TotalInodes int64
	// FileSystem is the same for all names on one file system, and differs between two. 0 stands for unknown.
	FileSystem uint64
	// IsRoot says that this is the root file system of the machine or the container.
	IsRoot bool
}

// HasInodes reports whether at least count more files can be created.
func (s Space) HasInodes(count int64) bool { return s.TotalInodes == 0 || s.FreeInodes >= count }

// ErrLocked is returned by FS.Lock when another process, or another part of this one, holds the lock.
var ErrLocked = errors.New("locked by another process")

// IsNoSpace reports whether err is caused by a shortage that may pass: the disk has no byte or no inode
// left, a disk quota is exceeded, or the process or the system has no file descriptor left.
func IsNoSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || IsNoDescriptor(err)
}

// IsNoDescriptor reports whether err means that too many files are open (EMFILE or ENFILE).
func IsNoDescriptor(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// IsNotExist reports whether err means that a file or directory does not exist.
func IsNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// IsExist reports whether err means that a file or directory already exists.
func IsExist(err error) bool { return errors.Is(err, fs.ErrExist) }
