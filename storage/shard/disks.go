package shard

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The methods of this file describe the storage of a whole node. Any goroutine may call them. Only Describe
// and CapacityNow touch a disk.

// Working returns the shards whose disks have not failed. The caller must not change the result.
func (s *Set) Working() []*Shard {
	hasFailed := func(shard *Shard) bool { return shard.Failure() != nil }
	if !slices.ContainsFunc(s.all, hasFailed) {
		return s.all
	}
	return slices.DeleteFunc(slices.Clone(s.all), hasFailed)
}

// Disk is an entry of data_dirs.
type Disk struct {
	Path   string
	Shards []*Shard // at least one; either all were opened, or none
}

// Disks returns the disks in the order of data_dirs. Those that could not be opened come last, unless another
// disk is open at their path.
func (s *Set) Disks() (disks []Disk) {
	for _, shard := range slices.Concat(s.all, s.Unopened()) {
		at := slices.IndexFunc(disks, func(d Disk) bool { return d.Path == shard.Disk })
		if at < 0 {
			at, disks = len(disks), append(disks, Disk{Path: shard.Disk})
		}
		if listed := disks[at].Shards; len(listed) == 0 || listed[0].Opened() == shard.Opened() {
			disks[at].Shards = append(listed, shard)
		}
	}
	return disks
}

// Space returns the space of a shard of the disk, and of one that lacks space if there is one. If the disk is
// offline, it returns the reason instead.
func (d Disk) Space() (space *janitor.Space, failure error) {
	for _, shard := range d.Shards {
		if err := shard.Failure(); err != nil {
			return nil, err
		}
		if space == nil || shard.Space.Low() && !space.Low() {
			space = shard.Space
		}
	}
	return space, nil
}

// Recent returns the least space that the shards of an open disk have recently seen.
func (d Disk) Recent() (least vfs.Space) {
	for _, shard := range d.Shards {
		if seen := shard.Space.Recent(); least.Total == 0 || seen.Total > 0 && seen.Free < least.Free {
			least = seen
		}
	}
	return least
}

// Offline returns why the disk has failed or hangs, or nil.
func (d Disk) Offline() (err error) {
	for _, shard := range d.Shards {
		if err = shard.Offline(); err != nil {
			break
		}
	}
	return err
}

// Low reports whether no working shard has space for new records. With Describe it implements request.Disk.
func (s *Set) Low() bool {
	return !slices.ContainsFunc(s.all, func(shard *Shard) bool {
		return shard.Failure() == nil && !shard.Space.Low()
	})
}

// Describe returns the path of the data directory and its space now. It asks the file system.
func (s *Set) Describe() (path string, space vfs.Space, err error) { return s.Home().Space.Describe() }

// Shortage returns a janitor.ShortageError while the node is Low, and otherwise nil.
func (s *Set) Shortage() error {
	if !s.Low() {
		return nil
	}
	return s.Home().Space.Shortage()
}

// Capacity is the space of several file systems, in bytes.
type Capacity struct {
	Free, Used, Total int64
	Needed            int64 // the sum of janitor.Space.Needed
	Unusable          int64 // the sum of janitor.Space.Unusable
}

// Capacity sums up the file systems of the working disks, as their janitors have last seen them. A file
// system with several entries of data_dirs counts once.
func (s *Set) Capacity() Capacity { return s.capacityWith(s.Home().Space.Last()) }

// CapacityNow is like Capacity, but asks the file system of the data directory. It does not ask the others,
// since their hanging must not stop the caller.
func (s *Set) CapacityNow() (Capacity, error) {
	_, home, err := s.Describe()
	return s.capacityWith(home), err
}

func (s *Set) capacityWith(home vfs.Space) (sum Capacity) {
	var counted []uint64
	for i, disk := range s.Disks() {
		space, failure := disk.Space()
		if failure != nil {
			continue
		}
		seen := space.Last()
		if i == 0 {
			seen = home
		}
		if seen.FileSystem == 0 || !slices.Contains(counted, seen.FileSystem) {
			counted = append(counted, seen.FileSystem)
			sum.Free, sum.Used = sum.Free+seen.Free, sum.Used+seen.Total-seen.Reserved-seen.Free
			sum.Total, sum.Needed = sum.Total+seen.Total, sum.Needed+space.Needed()
			sum.Unusable += space.Unusable(seen)
		}
	}
	return sum
}

// Damage returns partitionlog.Shared.Damage of all working shards, by group and offset.
func (s *Set) Damage() (damage []*partitionlog.Damage) {
	for _, shard := range s.Working() {
		damage = append(damage, shard.Shared.Damage()...)
	}
	slices.SortStableFunc(damage, func(a, b *partitionlog.Damage) int { return cmp.Compare(a.Group, b.Group) })
	return damage
}

// Salvaged reports whether a WAL may have lost all state of some groups. That concerns the new replicas of
// every shard, since a replica that the home shard has forgotten is placed anew.
func (s *Set) Salvaged() bool {
	return slices.ContainsFunc(s.Working(), func(shard *Shard) bool { return shard.Salvaged.Load() })
}
