package datadir

import (
	"strconv"

	"github.com/chronik-go/chronik/storage/vfs"
)

// meta.properties records its own creation time, and the file is created anew each time the node goes into
// service. So a copy is recognized by a creation time that differs from the recorded one, even if it was
// written over a newer file.

// Copied reports whether the files are copies of those with which the node last ran. They may be a backup, or
// may have been moved to another disk. False proves nothing: see [vfs.BirthOf].
func (d *Dir) Copied() bool { return d.identity().copied }

// Adopt durably records that the node goes into service with these files, so that Copied is false from now
// on. A full disk is an error only if Copied was true.
func (d *Dir) Adopt() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.meta
	next.copied = false
	err := d.write(next)
	switch {
	case err == nil:
		d.setIdentity(next)
	case vfs.IsNoSpace(err) && !d.meta.copied:
		return nil
	}
	return err
}

// birthOf tells when a file was made, as meta.properties has it; empty if that is not known.
func birthOf(open func(string) (vfs.File, error), name string) (string, error) {
	file, err := open(name)
	if err != nil {
		return "", err
	}
	if birth := vfs.BirthOf(file); birth != 0 {
		return strconv.FormatInt(birth, 10), file.Close()
	}
	return "", file.Close()
}
