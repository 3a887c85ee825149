package damage

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"path"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Part is a kind of file or subdirectory that an operator might delete from a data directory.
type Part struct {
	Name string
	find func(d directory) string
}

// Parts lists all such kinds.
var Parts = []Part{
	{"the write-ahead log", func(d directory) string { return d.path("wal") }},
	{"the newest file of the write-ahead log", func(d directory) string { return last(d.files("wal", ".wal")) }},
	{"the metadata snapshots", func(d directory) string { return d.path("metadata") }},
	{"a partition", func(d directory) string { return d.any(d.files("topics", "")) }},
	{"a segment", func(d directory) string {
		return d.any(d.files(path.Join("topics", path.Base(d.any(d.files("topics", "")))), ".log"))
	}},
	{"the identity card", func(d directory) string { return d.path("meta.properties") }},
}

// Find returns the path of the part in a data directory, "" if there is none. The random numbers choose among
// several.
func (p Part) Find(disk *vfs.Mem, data string, random *rand.Rand) string {
	name := p.find(directory{disk, data, random})
	if _, err := disk.Stat(name); name == "" || errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return name
}

// directory is a data directory in which something is looked for.
type directory struct {
	disk   *vfs.Mem
	data   string
	random *rand.Rand
}

func (d directory) path(name string) string { return path.Join(d.data, name) }

// files returns the paths in a directory whose names end so, in ascending order.
func (d directory) files(name, suffix string) (paths []string) {
	names, _ := d.disk.List(d.path(name)) // a directory that is not there has no files
	for _, one := range names {
		if strings.HasSuffix(one, suffix) {
			paths = append(paths, path.Join(d.path(name), one))
		}
	}
	return paths
}

func (d directory) any(paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	return paths[d.random.IntN(len(paths))]
}

func last(paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	return paths[len(paths)-1]
}

// Remove takes a file, or a directory with all that is in it, from a disk, durably.
func Remove(disk *vfs.Mem, name string) {
	if info, err := disk.Stat(name); err == nil && info.IsDir {
		names, err := disk.List(name)
		must(err)
		for _, below := range names {
			Remove(disk, path.Join(name, below))
		}
	}
	must(disk.Remove(name))
	must(disk.SyncDir(path.Dir(name)))
}

// Bring copies a file, or a directory with all that is in it, to another disk, which may be empty.
func Bring(from, to *vfs.Mem, name string) {
	info, err := from.Stat(name)
	must(err)
	if !info.IsDir {
		must(vfs.MkdirAllSync(to, path.Dir(name)))
		data, err := vfs.ReadFile(from, name, 1<<30)
		must(err)
		must(vfs.WriteFileSync(to, name, data))
		return
	}
	must(vfs.MkdirAllSync(to, name))
	names, err := from.List(name)
	must(err)
	for _, below := range names {
		Bring(from, to, path.Join(name, below))
	}
}

// must is for what cannot fail in memory.
func must(err error) {
	if err != nil {
		panic("BUG: " + err.Error())
	}
}

// Refused reports whether err means that the node or the cluster has rejected the node's data directory.
func Refused(err error) bool {
	var refused *datadir.RefusedError
	var coded *protocol.Error
	return errors.As(err, &refused) || errors.As(err, &coded) &&
		(coded.Code == protocol.InvalidRegistration || coded.Code == protocol.BrokerIDNotRegistered)
}
