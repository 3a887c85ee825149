package lockeddir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// TemporaryPrefix begins the name of a file that is still being written.
const TemporaryPrefix = ".chronik-writing-"

// Dir is an open directory with an exclusive lock.
type Dir struct{ handle *os.File }

// Make is Open for a directory that may not exist yet. A new one is accessible only to its owner.
func Make(path string) (*Dir, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if err := makeDurably(filepath.Clean(path)); err != nil {
			return nil, err
		}
	}
	return Open(path)
}

// makeDurably syncs the parent of each directory that it creates.
func makeDurably(path string) error {
	parent, err := os.Open(filepath.Dir(path))
	if errors.Is(err, fs.ErrNotExist) && filepath.Dir(path) != path {
		if err = makeDurably(filepath.Dir(path)); err == nil {
			parent, err = os.Open(filepath.Dir(path))
		}
	}
	if err != nil {
		return err
	}
	defer parent.Close()
	return cmp.Or(os.MkdirAll(path, 0o700), parent.Sync())
}

// Open waits until no other process has the directory open.
func Open(path string) (*Dir, error) {
	handle, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	// NFS may refuse the lock. Without it, writes are still atomic and Create still replaces nothing.
	_ = syscall.Flock(int(handle.Fd()), syscall.LOCK_EX)
	return &Dir{handle}, nil
}

// Close releases the lock.
func (d *Dir) Close() {
	_ = d.handle.Close() // Each change has been synced already.
}

// File returns the path of a file in the directory.
func (d *Dir) File(name string) string { return filepath.Join(d.handle.Name(), name) }

// Create writes a new file. If the name exists, the error matches fs.ErrExist.
func (d *Dir) Create(name string, text []byte, mode fs.FileMode) error {
	return d.write(name, text, mode, os.Link) // A link, unlike a rename, fails if the name exists.
}

// Replace writes a file, whether or not it exists.
func (d *Dir) Replace(name string, text []byte, mode fs.FileMode) error {
	return d.write(name, text, mode, os.Rename)
}

// Symlink creates a symbolic link. If the name exists, the error matches fs.ErrExist.
func (d *Dir) Symlink(name, target string) error {
	return cmp.Or(os.Symlink(target, d.File(name)), d.handle.Sync())
}

// write syncs text to a temporary file, and has publish give that file its name.
func (d *Dir) write(name string, text []byte, mode fs.FileMode, publish func(from, to string) error) error {
	temporary, err := os.CreateTemp(d.handle.Name(), TemporaryPrefix)
	if err == nil {
		_, err = temporary.Write(text)
		err = cmp.Or(err, temporary.Chmod(mode), temporary.Sync(), temporary.Close())
	}
	if err == nil {
		err = publish(temporary.Name(), d.File(name))
	}
	if err = cmp.Or(err, d.removeTemporaryFiles(), d.handle.Sync()); err != nil {
		return fmt.Errorf("write %s: %w", d.File(name), err)
	}
	return nil
}

// removeTemporaryFiles also removes those of interrupted commands, which may be copies of secrets.
func (d *Dir) removeTemporaryFiles() error {
	entries, err := os.ReadDir(d.handle.Name())
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), TemporaryPrefix) {
			err = cmp.Or(err, os.Remove(d.File(entry.Name())))
		}
	}
	return err
}
