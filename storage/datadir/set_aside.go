package datadir

import (
	"errors"
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// removedPrefix begins the names of folders with former data that only an operator deletes.
const removedPrefix = ".removed-"

// SetAside moves the contents of the directory into a hidden subdirectory, whose path it returns. The next
// Open finds an empty directory. The identity moves last, so an interrupted call can be repeated. Only Close
// may be called afterwards.
func (d *Dir) SetAside() (string, error) {
	// Each call has its own name, since a failed start in between may have created some entries again.
	aside := d.Path(removedPrefix + newID())
	if err := vfs.MkdirAllSync(d.folder.fsys, aside); err != nil {
		return "", err
	}
	names, err := d.folder.fsys.List(d.folder.path)
	if err != nil {
		return "", err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return harmless(name) || name == metaName })
	for _, name := range append(names, metaName) {
		if err := d.folder.fsys.Rename(d.Path(name), path.Join(aside, name)); err != nil {
			return "", err
		}
		if err := errors.Join(d.folder.fsys.SyncDir(aside), d.folder.fsys.SyncDir(d.folder.path)); err != nil {
			return "", err
		}
	}
	return aside, nil
}
