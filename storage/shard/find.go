package shard

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Found is a further shard of a node that does not run.
type Found struct {
	Site
	ID     string
	First  string // see datadir.Shard
	Parent datadir.Parent
}

// Find returns the further shards in the data directory and on the other disks. Unlike a Layout it needs no
// list, and names no shard that has yet to be created.
func Find(fs vfs.FS, home *datadir.Dir, disks []string) (found []Found) {
	add := func(site Site, first string) string {
		if datadir.Property(fs, site.Path(), "shard.of") != home.Owner() {
			return ""
		}
		id := datadir.Property(fs, site.Path(), "directory.id")
		found = append(found, Found{site, id, cmp.Or(first, id), datadir.Parent{Owner: home.Owner()}})
		return id
	}
	for i, disk := range append([]string{home.Path("")}, disks...) {
		first := home.Owner()
		if i > 0 {
			first = add(Site{Disk: disk}, "")
		}
		names, _ := fs.List(disk) // The shards of a disk that cannot be read are missing.
		for _, name := range names {
			number, err := strconv.ParseUint(strings.TrimPrefix(name, "shard-"), 10, 16)
			site := Site{Disk: disk, Number: int(number)}
			if err == nil && number > 0 && first != "" && strings.HasSuffix(site.Path(), "/"+name) {
				add(site, first)
			}
		}
	}
	return found
}

// Missing returns the paths of the shards that have replicas according to a list, and were not found.
func Missing(list datadir.Shards, found []Found) (paths []string) {
	for _, id := range slices.Sorted(maps.Keys(list)) {
		record := list[id]
		if len(record.Replicas) > 0 && !slices.ContainsFunc(found, func(f Found) bool { return f.ID == id }) {
			paths = append(paths, Site{Disk: record.Disk, Number: record.Number}.Path())
		}
	}
	slices.Sort(paths)
	return paths
}
