package datadir

import (
	"errors"
	"fmt"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// folder reads, writes and moves the files of a data directory, and keeps none of their content. damage and
// outdated change only while the directory is opened, so any goroutine may use it afterwards.
type folder struct {
	fsys     vfs.FS
	path     string
	damage   []Damage
	outdated map[string]bool // the files whose two copies differed when the directory was opened
}

func (f *folder) join(name string) string { return path.Join(f.path, name) }

func (f *folder) read(name string) (map[string]string, error) {
	return readProperties(f.fsys, f.join(name))
}

func (f *folder) refuse(format string, values ...any) error {
	return &RefusedError{Dir: f.path, Reason: fmt.Sprintf(format, values...)}
}

func everything(string) bool { return true }

// sizeOf estimates the bytes of the chosen entries of a folder, without those that cannot be read.
func (f *folder) sizeOf(dir string, chosen func(string) bool) (bytes int64) {
	_ = f.each(dir, chosen, func(name string) error { // An estimate has no error.
		if info, err := f.fsys.Stat(name); err == nil && info.IsDir {
			bytes += f.sizeOf(name, everything)
		} else {
			bytes += info.Size - info.Holes
		}
		return nil
	})
	return bytes
}

// each calls fn with the paths of the chosen entries of a folder. A missing folder has none.
func (f *folder) each(dir string, chosen func(string) bool, fn func(name string) error) error {
	names, err := f.fsys.List(dir)
	if vfs.IsNotExist(err) {
		return nil
	}
	for _, name := range names {
		if err == nil && chosen(name) {
			err = fn(path.Join(dir, name))
		}
	}
	return err
}

// move durably moves the chosen entries of a folder.
func (f *folder) move(from, to string, chosen func(string) bool) error {
	if _, err := f.fsys.Stat(from); vfs.IsNotExist(err) {
		return nil
	}
	rename := func(name string) error { return f.fsys.Rename(name, path.Join(to, path.Base(name))) }
	return errors.Join(f.each(from, chosen, rename), f.fsys.SyncDir(to), f.fsys.SyncDir(from))
}

// remove durably removes the chosen entries of a folder, with their contents.
func (f *folder) remove(dir string, chosen func(string) bool) error {
	return errors.Join(f.each(dir, chosen, f.removeTree), f.fsys.SyncDir(dir))
}

// removeTree tries the name itself first, so that it does not follow a symbolic link.
func (f *folder) removeTree(name string) error {
	if f.fsys.Remove(name) == nil {
		return nil
	}
	if err := f.each(name, everything, f.removeTree); err != nil {
		return err
	}
	return f.fsys.Remove(name)
}
