package shard

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/storage/datadir"
)

// Site is the place of a shard.
type Site struct {
	Disk   string // the absolute path of an entry of data_dirs
	Number int    // 0 is that directory itself
	// Used says that a shard has been there, so the directory must not be empty.
	Used bool
	// Surplus says that storage.shards has been lowered below Number. The shard gets no new replicas.
	Surplus bool
	// Condition is shared by the shards of a disk. It is nil on the disk of the data directory, whose failure
	// stops the node.
	Condition *Condition
}

// Path returns the directory of the shard.
func (s Site) Path() string {
	if s.Number == 0 {
		return s.Disk
	}
	return filepath.Join(s.Disk, "shard-"+strconv.Itoa(s.Number))
}

// Layout finds the further shards of a node, from its settings and from the records of its data directory.
// The first shard of a disk is opened before the others, so none is created on a disk that is not mounted.
type Layout struct {
	home     *datadir.Dir
	disks    []string
	perDisk  int
	recorded datadir.Shards
}

// NewLayout reads the records. disks are the absolute paths of the disks other than the data directory.
func NewLayout(home *datadir.Dir, disks []string, perDisk int) (*Layout, error) {
	recorded, err := home.Shards()
	return &Layout{home: home, disks: disks, perDisk: max(perDisk, 1), recorded: recorded}, err
}

// Single reports whether the node has no shard but its data directory.
func (l *Layout) Single() bool { return len(l.disks) == 0 && l.perDisk == 1 && len(l.recorded) == 0 }

// Parent returns what the directory at a site has to belong to.
func (l *Layout) Parent(site Site) datadir.Parent {
	return datadir.Parent{Owner: l.home.Owner(), Used: site.Used}
}

// Disks returns the sites of the first shards of the further disks.
func (l *Layout) Disks() (sites []Site) {
	for _, disk := range l.disks {
		site := Site{Disk: disk}
		for _, record := range l.recorded {
			site.Used = site.Used || record.Disk == disk && record.Number == 0
		}
		sites = append(sites, site)
	}
	return sites
}

// Beside returns the sites of the other shards on the disk of a first shard, which may be the data directory.
func (l *Layout) Beside(disk string, first *datadir.Dir) (sites []Site) {
	used := map[int]bool{}
	for number := 1; number < l.perDisk; number++ {
		used[number] = false
	}
	for _, record := range l.recorded {
		if record.First == first.Owner() && record.Number > 0 {
			used[record.Number] = true
		}
	}
	for _, number := range slices.Sorted(maps.Keys(used)) {
		sites = append(sites, Site{Disk: disk, Number: number, Used: used[number], Surplus: number >= l.perDisk})
	}
	return sites
}

// check refuses shards of which one is a copy of another, or among which one with replicas is missing.
func (l *Layout) check(opened []*Shard) error {
	paths := map[string]string{}
	for _, s := range opened {
		if other, twice := paths[s.ID()]; twice {
			return &datadir.RefusedError{Dir: s.Path(), Reason: fmt.Sprintf(
				"has the same id as %s, so one is a copy of the other; keep only the newer one in data_dirs", other)}
		}
		paths[s.ID()] = s.Path()
	}
	for _, id := range slices.Sorted(maps.Keys(l.recorded)) {
		if record := l.recorded[id]; paths[id] == "" && len(record.Replicas) > 0 {
			site := Site{Disk: record.Disk, Number: record.Number}
			return &datadir.RefusedError{Dir: site.Path(), Transient: true, Reason: fmt.Sprintf(
				"has %d replicas of this node, and is not among its disks; list %s in data_dirs again",
				len(record.Replicas), record.Disk)}
		}
	}
	return nil
}
