package datadir

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
)

// meta.properties records its own creation time, and the file is created anew each time the node goes into
// service. So a copy is recognized by a creation time that differs from the recorded one, even if it was
// written over a newer file.

// Copied reports whether the files are copies of those with which the node last ran. They may be a backup, or
// may have been moved to another disk. False proves nothing: see [vfs.BirthOf].
func (d *Dir) Copied() bool { return d.identity().copied }

// KnownWhenCopied returns Others and the directories of AllSeen as they were at the first call on a directory
// that is Copied. They are kept until Adopt. After an error of the disk, the results are the current ones.
func (d *Dir) KnownWhenCopied() (others []int32, directories []string, err error) {
	known := d.identity().copyKnows
	if known == "" {
		known = formatNodes(d.Others()) + ";" + strings.Join(slices.Sorted(maps.Keys(d.AllSeen())), ",")
		err = d.set(func(m *meta) { m.copyKnows = known })
	}
	nodes, ids, _ := strings.Cut(known, ";")
	others, _ = parseNodes(nodes) // The file has a checksum.
	return others, strings.FieldsFunc(ids, func(r rune) bool { return r == ',' }), err
}

// Adopt durably records that the node goes into service with these files, so that Copied is false from now
// on. A full disk is an error only if Copied was true.
func (d *Dir) Adopt() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.meta
	next.copied, next.copyKnows = false, ""
	err := d.folder.writeMeta(next)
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
