package sim

import (
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// sizedDisk is an entry of data_dirs with a file system of its own, in TestSpaceSeeds.
type sizedDisk struct {
	node    *node
	dir     string
	mem     *vfs.Mem // nil for the data directory, which is on disk.mem
	size    int64
	foreign int64 // bytes of other programs
}

func (s *sizedDisk) files() *vfs.Mem {
	if s.mem == nil {
		return s.node.disk.mem
	}
	return s.mem
}

func (s *sizedDisk) used() int64 {
	space, _ := s.files().Free("/") // It cannot fail.
	return space.Total - space.Free + s.foreign
}

func (s *sizedDisk) percent(more int64) float64 {
	return 100 * float64(s.used()+more) / float64(s.size)
}

func (s *sizedDisk) online() bool { return s.node.disk.further.dir != s.dir }

// partitions returns the names of the partitions that have a directory on the disk.
func (s *sizedDisk) partitions() (names []string) {
	onIt := func(dir string) bool { return strings.HasPrefix(dir, s.dir) }
	for _, place := range s.node.world.places {
		if slices.ContainsFunc(s.node.directoriesOf(place), onIt) {
			names = append(names, nameOf(place))
		}
	}
	return names
}

// replicas returns the sizes of the open replicas on the disk, by their names.
func (s *sizedDisk) replicas() map[string]int64 {
	sizes := map[string]int64{}
	for _, name := range s.partitions() {
		if view := s.node.process.observer.View(name); view != nil {
			sizes[name] = view.Size()
		}
	}
	return sizes
}

func (d *disk) noteArrival(place history.Place) {
	if d.arrived != nil {
		d.arrived[nameOf(place)] = true
	}
}

// files returns the file systems of a node together.
func (d *disk) files() vfs.FS {
	var all vfs.FS = d.mem
	for _, sized := range d.sized {
		if sized.mem != nil {
			all = vfs.Mount(all, sized.dir, sized.mem)
		}
	}
	return all
}

// dataDirs returns the setting for the sized disks.
func (d *disk) dataDirs() string {
	var dirs []string
	for _, sized := range d.sized[1:] {
		dirs = append(dirs, sized.dir)
	}
	return strings.Join(dirs, ",")
}

// sizedFS reports the space of the sized disks. Writes succeed beyond it; the checks end a run before that.
type sizedFS struct {
	vfs.FS
	disk *disk
}

func (f sizedFS) Free(dir string) (vfs.Space, error) {
	s := f.disk.sized[max(0, slices.IndexFunc(f.disk.sized, func(s *sizedDisk) bool {
		return strings.HasPrefix(path.Clean(dir), s.dir)
	}))]
	return vfs.Space{Total: s.size, Free: max(s.size-s.used(), 0)}, nil
}
