package overlay

import (
	"errors"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

// FS implements vfs.FS.
type FS struct {
	base vfs.FS
	// changed has the names that differ from base. A nil value is a removed name.
	changed map[string]map[string]*inode // by directory and name
	locked  map[string]bool
}

// inode is a file or a directory.
type inode struct {
	info   vfs.Info
	source string // the name in the base, or empty
	kept   int64  // how many bytes of the source no truncation has reached
	writes []extent
}

// New returns an overlay without changes.
func New(base vfs.FS) *FS {
	return &FS{base: base, changed: map[string]map[string]*inode{}, locked: map[string]bool{}}
}

func (f *FS) find(name string) (*inode, error) {
	name = path.Clean(name)
	found, changed := f.changed[path.Dir(name)][path.Base(name)]
	if changed && found == nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: os.ErrNotExist}
	} else if changed {
		return found, nil
	}
	info, err := f.base.Stat(name)
	return &inode{info: info, source: name, kept: info.Size}, err
}

func (f *FS) set(name string, to *inode) {
	dir := path.Dir(path.Clean(name))
	if f.changed[dir] == nil {
		f.changed[dir] = map[string]*inode{}
	}
	f.changed[dir][path.Base(name)] = to
}

// Open implements vfs.FS.
func (f *FS) Open(name string) (vfs.File, error) {
	found, err := f.find(name)
	opened := &file{inode: found}
	if err == nil && found.source != "" {
		opened.base, err = f.base.Open(found.source)
	}
	if err != nil {
		return nil, err
	}
	return opened, nil
}

// OpenReadWrite implements vfs.FS.
func (f *FS) OpenReadWrite(name string) (vfs.File, error) {
	if found, err := f.find(name); err == nil {
		f.set(name, found)
	}
	return f.Open(name)
}

// Create implements vfs.FS.
func (f *FS) Create(name string) (vfs.File, error) {
	if _, err := f.find(path.Dir(name)); err != nil {
		return nil, err
	}
	f.set(name, new(inode))
	return f.Open(name)
}

// Remove implements vfs.FS.
func (f *FS) Remove(name string) error {
	_, err := f.find(name)
	if err == nil {
		f.set(name, nil)
	}
	return err
}

// Rename implements vfs.FS.
func (f *FS) Rename(from, to string) error {
	found, err := f.find(from)
	var names []string
	if err == nil && found.info.IsDir {
		names, err = f.List(from)
	}
	for _, name := range names {
		err = errors.Join(err, f.Rename(path.Join(from, name), path.Join(to, name)))
	}
	if err == nil {
		f.set(from, nil)
		f.set(to, found)
	}
	return err
}

// MkdirAll implements vfs.FS.
func (f *FS) MkdirAll(dir string) error {
	if _, err := f.find(dir); !vfs.IsNotExist(err) {
		return err
	}
	f.set(dir, &inode{info: vfs.Info{IsDir: true}})
	return f.MkdirAll(path.Dir(dir))
}

// List implements vfs.FS.
func (f *FS) List(dir string) ([]string, error) {
	if _, err := f.find(dir); err != nil {
		return nil, err
	}
	names, err := f.base.List(dir)
	if err != nil && !vfs.IsNotExist(err) {
		return nil, err
	}
	changed := f.changed[path.Clean(dir)]
	names = slices.DeleteFunc(slices.AppendSeq(names, maps.Keys(changed)), func(name string) bool {
		to, found := changed[name]
		return found && to == nil
	})
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Stat implements vfs.FS.
func (f *FS) Stat(name string) (vfs.Info, error) {
	found, err := f.find(name)
	if err != nil {
		return vfs.Info{}, err
	}
	return found.info, nil
}

// SyncDir implements vfs.FS.
func (f *FS) SyncDir(string) error { return nil }

// OpenDir implements vfs.FS.
func (f *FS) OpenDir(string) (vfs.Dir, error) { return new(file), nil }

// Free implements vfs.FS.
func (f *FS) Free(name string) (vfs.Space, error) { return f.base.Free(name) }

// Lock implements vfs.FS. If the base has the file, it takes the real lock, also on a read-only volume.
func (f *FS) Lock(name string) (vfs.File, error) {
	if _, err := f.base.Stat(name); vfs.IsNotExist(err) {
		return f.Create(name)
	}
	lock, err := f.base.Lock(name)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EROFS) {
		lock, err = f.lockReadOnly(name)
	}
	if err != nil {
		return nil, err
	}
	f.locked[name] = true
	return &file{inode: new(inode), base: lock}, nil
}

func (f *FS) lockReadOnly(name string) (vfs.File, error) {
	lock, err := f.base.Open(name)
	if err != nil {
		return nil, err
	}
	if fd, has := lock.Fd(); has && syscall.Flock(int(fd), syscall.LOCK_SH|syscall.LOCK_NB) != nil {
		return nil, errors.Join(vfs.ErrLocked, lock.Close())
	}
	return lock, nil
}

// Base returns the underlying file system, for which the locks of f count as its own.
func (f *FS) Base() vfs.FS { return sharedLocks{f.base, f.locked} }

type sharedLocks struct {
	vfs.FS
	locked map[string]bool
}

// Lock implements vfs.FS.
func (s sharedLocks) Lock(name string) (vfs.File, error) {
	if s.locked[name] {
		return s.OpenReadWrite(name)
	}
	return s.FS.Lock(name)
}
