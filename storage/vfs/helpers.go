package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"syscall"
)

// MkdirAllSync creates dir and its missing parents, and makes them durable. It fsyncs the parents even if
// nothing was missing, because an earlier process may have crashed between creating and syncing them.
func MkdirAllSync(fsys FS, dir string) error {
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	for dir = path.Clean(dir); dir != path.Dir(dir); {
		dir = path.Dir(dir)
		// An unreadable directory, or one on a file system without directory fsync (such as a read-only
		// image), cannot be one in which we have just created something.
		err := fsys.SyncDir(dir)
		if err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EINVAL) {
			return err
		}
	}
	return nil
}

// MkdirSync is [MkdirAllSync] for a directory whose parent is known to be durable. It fsyncs only that one.
func MkdirSync(fsys FS, dir string) error {
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	return fsys.SyncDir(path.Dir(path.Clean(dir)))
}

// ErrTooLarge is wrapped by [ReadFile] when a file exceeds the limit.
var ErrTooLarge = errors.New("too large")

// ReadFile returns the content of the named file. If the file is longer than limit bytes, the error wraps
// [ErrTooLarge].
func ReadFile(fsys FS, name string, limit int64) ([]byte, error) {
	file, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("read %s: %w: %d bytes, the limit is %d", name, ErrTooLarge, size, limit)
	}
	data := make([]byte, size)
	if n, err := file.ReadAt(data, 0); err != nil && (err != io.EOF || int64(n) < size) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return data, nil
}

// WriteFileSync replaces the content of a file so that a crash at any moment leaves either the old or the
// new one: it writes name.tmp, syncs it, renames it and syncs the directory.
func WriteFileSync(fsys FS, name string, data []byte) error {
	temporary := name + ".tmp"
	file, err := fsys.Create(temporary)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(data, 0)
	if err == nil {
		err = file.Sync()
	}
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", temporary, err)
	}
	if err := fsys.Rename(temporary, name); err != nil {
		return err
	}
	return fsys.SyncDir(path.Dir(name))
}
