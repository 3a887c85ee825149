package shard

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"time"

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
	return s.Name()
}

// Name is how an operator names the shard apart from its disk. It is the Path, except for shard 0.
func (s Site) Name() string { return filepath.Join(s.Disk, "shard-"+strconv.Itoa(s.Number)) }

// IsIn reports whether dir is the disk or the Name of the shard.
func (s Site) IsIn(dir string) bool { return dir == s.Disk || dir == s.Name() }

// Layout finds the further shards of a node, from its settings and from the records of its data directory.
// The first shard of a disk is opened before the others, so none is created on a disk that is not mounted.
type Layout struct {
	home     *datadir.Dir
	disks    []string
	perDisk  int
	recorded datadir.Shards
	bare     []string // see datadir.Dir.BareDisks

	conditions map[string]*Condition // of the disks
	failed     map[int]Shard         // by their numbers; see FailAlone
}

// NewLayout reads the records. disks are the absolute paths of the disks other than the data directory.
func NewLayout(home *datadir.Dir, disks []string, perDisk int) (*Layout, error) {
	recorded, err := home.Shards()
	maps.DeleteFunc(recorded, home.IsGone)
	l := &Layout{home: home, disks: disks, perDisk: max(perDisk, 1), recorded: recorded, failed: map[int]Shard{}}
	l.bare = home.BareDisks(disks)
	l.conditions = make(map[string]*Condition, len(disks))
	for _, disk := range disks {
		l.conditions[disk] = &Condition{disk: disk}
	}
	return l, err
}

// Inline makes the file systems of the disks work on the goroutines of their callers, as a simulation needs.
// A caller then stays in a call that hangs. It comes before any other use of the layout.
func (l *Layout) Inline() {
	for _, condition := range l.conditions {
		condition.inline = true
	}
}

// SetLimit calls Condition.SetLimit for each further disk. The layout may be nil.
func (l *Layout) SetLimit(limit time.Duration) {
	if l == nil {
		return
	}
	for _, condition := range l.conditions {
		condition.SetLimit(limit)
	}
}

// Single reports whether the node has no shard but its data directory.
func (l *Layout) Single() bool { return len(l.disks) == 0 && l.perDisk == 1 && len(l.recorded) == 0 }

// PerDisk returns how many shards share the budgets of a disk; see datadir.Shards.PerDisk.
func (l *Layout) PerDisk() int { return l.recorded.PerDisk(l.perDisk) }

// Parent returns what the directory at a site has to belong to.
func (l *Layout) Parent(site Site) datadir.Parent {
	return datadir.Parent{Owner: l.home.Owner(), Used: site.Used, IsDisk: site.Number == 0}
}

// Disks returns the sites of the first shards of the further disks. While a disk with replicas has left its
// path, any other path may be its new mount point, and counts as used.
func (l *Layout) Disks() (sites []Site) {
	for _, disk := range l.disks {
		site := Site{Disk: disk, Used: slices.Contains(l.bare, disk), Condition: l.conditions[disk]}
		for _, record := range l.recorded {
			moved := len(record.Replicas) > 0 && record.First != l.home.Owner() && l.conditions[record.Disk] == nil
			site.Used = site.Used || moved || record.Disk == disk && record.Number == 0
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
		if record.First == first.Owner() && record.Number > 0 && !record.Retired {
			used[record.Number] = true
		}
	}
	for _, number := range slices.Sorted(maps.Keys(used)) {
		sites = append(sites, Site{
			Disk: disk, Number: number, Used: used[number], Surplus: number >= l.perDisk,
			Condition: l.conditions[disk],
		})
	}
	return sites
}

// FailAlone notes that a shard inside the data directory cannot be opened. It comes before NewSet, and blocks
// on that disk.
func (l *Layout) FailAlone(site Site, err error) {
	site.Condition = new(Condition)
	site.Condition.Fail(err)
	l.failed[site.Number] = Shard{Site: site, FailedAlone: true, FitsTwice: l.home.FitsTwice(site.Path())}
}

// Recorded returns the last position of each shard in the list, by its id. It reads the data directory.
func (l *Layout) Recorded() map[string]datadir.Mark {
	marks, known := l.home.ShardMarks(), map[string]datadir.Mark{}
	for id := range l.recorded {
		known[id] = marks[id]
	}
	return known
}

// unopened returns the recorded shards that are not among the opened ones, and one for each failed disk that
// has no other. It refuses a disk that is a copy of another, and one with replicas that data_dirs lacks. A
// shard without replicas is forgotten unless its disk has failed.
func (l *Layout) unopened(opened []*Shard) (missing []*Shard, err error) {
	byID := map[string]*Shard{}
	for _, s := range opened {
		if other := byID[s.ID()]; other != nil {
			return nil, &datadir.RefusedError{Dir: s.Path(), Reason: fmt.Sprintf(
				"has the same id as %s, so one is a copy of the other; keep only the newer one in data_dirs",
				other.Path())}
		}
		byID[s.ID()] = s
	}
	replaced := map[string]*Condition{} // by the id of the first shard
	for _, id := range slices.Sorted(maps.Keys(l.recorded)) {
		record := l.recorded[id]
		site := Site{Disk: record.Disk, Number: record.Number, Used: true, Condition: l.conditions[record.Disk]}
		if first := byID[record.First]; first != nil {
			site.Disk, site.Condition = first.Disk, first.Condition
		}
		switch failed, hasFailed := l.failed[record.Number]; {
		case hasFailed && record.First == l.home.Owner() && byID[id] == nil:
			failed.recordedID, failed.recordedFirst = id, record.First
			missing = append(missing, &failed)
			continue
		case byID[id] != nil, site.Condition.Failure() == nil && len(record.Replicas) == 0:
			continue
		case site.Condition == nil:
			return nil, &datadir.RefusedError{Dir: site.Path(), Transient: true, Reason: fmt.Sprintf(
				"has %d replicas of this node, and is not among its disks; list %s in data_dirs again, and keep "+
					"it there until chronik-server disk list shows no replica on it", len(record.Replicas), site.Disk)}
		case site.Condition.Failure() == nil:
			site.Condition = cmp.Or(replaced[record.First], new(Condition))
			site.Condition.Fail(ErrReplaced)
			replaced[record.First] = site.Condition
		}
		missing = append(missing, &Shard{Site: site, recordedID: id, recordedFirst: record.First})
	}
	for _, site := range l.Disks() {
		onIt := func(s *Shard) bool { return s.Condition == site.Condition }
		if !slices.ContainsFunc(opened, onIt) && !slices.ContainsFunc(missing, onIt) {
			id := fmt.Sprintf("unknown-%08x", crc32.ChecksumIEEE([]byte(site.Disk)))
			missing = append(missing, &Shard{Site: site, recordedID: id, recordedFirst: id})
		}
	}
	return missing, nil
}

// ErrReplaced is the Failure of a missing disk at whose path another one works.
var ErrReplaced = errors.New("another disk is mounted in its place")
