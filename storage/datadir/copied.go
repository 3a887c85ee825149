package datadir

import (
	"strconv"

	"github.com/chronik-go/chronik/storage/vfs"
)

// meta.properties says when it was made itself, and a new one is made each time the node goes to work. So a
// copy is known as a file of another age than it says, also where it was written over a later one.

// Copied tells whether the files are copies of those with which the node last went to work. They may be a
// backup or have moved to another disk. False proves nothing: see [vfs.BirthOf].
func (d *Dir) Copied() bool { return d.card().copied }

// Adopt notes, durably, that the node goes to work with these files: they count as copied no more. A full
// disk is an error only if they did.
func (d *Dir) Adopt() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.meta
	next.copied = false
	err := d.write(next)
	switch {
	case err == nil:
		d.meta = next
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
