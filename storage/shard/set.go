package shard

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/wal"
)

// Set has the shards of a node. Any goroutine may call All, Unopened and Home. The other methods, which
// concern the places of the replicas, are for the replica manager alone.
type Set struct {
	all      []*Shard
	unopened []*Shard
	places   map[wal.GroupID]place // nil with one shard
	replicas map[*Shard]int        // counts places
	unsaved  bool

	discarded []*Shard // those of unopened that have been deleted

	empty   []*Shard       // see Retire
	retired datadir.Shards // by an earlier process, and not removed yet
}

// place says where a replica is.
type place struct {
	shard   *Shard
	replica uint64 // its Raft id; 0 if that is not known yet
}

// Single returns the set of a node with one shard.
func Single(home *Shard) *Set { return &Set{all: []*Shard{home}} }

// NewSet returns the set of the shards that were opened at the sites of a layout, and records them in the
// data directory. Each further disk has an opened shard, or has failed.
func NewSet(layout *Layout, home *Shard, further []*Shard) (*Set, error) {
	disks := append([]string{home.Disk}, layout.disks...)
	further = slices.SortedFunc(slices.Values(further), func(a, b *Shard) int {
		return cmp.Or(slices.Index(disks, a.Disk)-slices.Index(disks, b.Disk), a.Number-b.Number)
	})
	s := &Set{
		all: append([]*Shard{home}, further...), places: map[wal.GroupID]place{}, replicas: map[*Shard]int{},
	}
	s.retired = layout.unopenedRetired(s.all)
	if err := trackList(home.Dir, further); err != nil {
		return nil, err
	}
	for _, shard := range further {
		if shard.Condition != nil {
			shard.Condition.identified.Store(true)
		}
	}
	var err error
	if s.unopened, err = layout.unopened(s.all); err != nil {
		return nil, err
	}
	for _, shard := range slices.Concat(further, s.unopened) {
		for group, replica := range layout.recorded[shard.ID()].Replicas {
			s.Assign(wal.GroupID(group), replica, shard)
		}
	}
	for _, shard := range s.all {
		for _, group := range shard.Groups {
			if s.places[group].shard == nil {
				s.Assign(group, 0, shard)
			}
		}
	}
	list := s.list()
	if s.unsaved = false; list.Equal(layout.recorded) { // A node with a full disk starts, too.
		return s, nil
	}
	return s, home.Dir.SetShards(list)
}

// trackList refuses a list that is older than a shard, and has the shards record the changes of any other.
func trackList(home *datadir.Dir, further []*Shard) error {
	dirs := make([]*datadir.Dir, len(further))
	for i, shard := range further {
		dirs[i] = shard.Dir
	}
	if err := home.VerifyList(dirs...); err != nil {
		return err
	}
	if err := home.AcceptList(dirs...); err != nil {
		return err
	}
	for _, dir := range dirs {
		dir.TrackList(home)
		home.TrackList(home)
	}
	return nil
}

// All returns the shards that were opened, in the order of data_dirs, so the home shard is the first. Some
// may have a Failure.
func (s *Set) All() []*Shard { return s.all }

// Unopened returns the shards that could not be opened. Each has a Failure.
func (s *Set) Unopened() []*Shard { return s.unopened }

// Several reports whether the node has more than one shard, opened or not. Any goroutine may call it.
func (s *Set) Several() bool { return len(s.all)+len(s.unopened) > 1 }

// FailedAlone returns those of Unopened that have failed on a disk that works, and have not been deleted
// since. Only the data directory has any. Any goroutine may call it.
func (s *Set) FailedAlone(disk string) []*Shard {
	return slices.DeleteFunc(slices.Clone(s.unopened), func(shard *Shard) bool {
		return !shard.FailedAlone || shard.Disk != disk || s.Home().Dir.HasDiscarded(shard.ID())
	})
}

// Home returns the shard in the data directory.
func (s *Set) Home() *Shard { return s.all[0] }

// Of returns the shard of a group's replica, or the home shard if it has no place.
func (s *Set) Of(group wal.GroupID) *Shard { return cmp.Or(s.places[group].shard, s.Home()) }

// Find returns the shard of a group's replica, or nil if it has no place or the node has one shard.
func (s *Set) Find(group wal.GroupID) *Shard { return s.places[group].shard }

// Count returns how many replicas have their place on a shard.
func (s *Set) Count(shard *Shard) int { return s.replicas[shard] }

// Replica describes a replica that needs a place.
type Replica struct {
	Group wal.GroupID
	ID    uint64
	// Former are the groups whose log the replica may adopt, the newest first.
	Former []wal.GroupID
	// Adopts says that the replica is an initial voter, and needs the log that a former group has left here.
	Adopts bool
	// AtHome keeps a new replica in the data directory.
	AtHome bool
}

// Keeps returns the shard on which a replica has to be, or nil if the caller may choose one. The replica may
// start only after Assign and Save.
//
// A replica stays where an earlier one of its group or of a former group is, since it may use that log.
// It leaves an offline shard only if it has a new id and adopts no log: otherwise it would start empty.
func (s *Set) Keeps(r Replica) *Shard {
	if s.places == nil {
		return s.Home()
	}
	at := s.places[r.Group]
	shard, needsLog := at.shard, at.replica == r.ID || at.replica == 0
	if shard == nil {
		needsLog = r.Adopts
	}
	for _, former := range r.Former {
		shard = cmp.Or(shard, s.places[former].shard)
	}
	if !needsLog && (shard.Offline() != nil || r.AtHome) {
		shard = nil
	}
	if shard == nil && r.AtHome {
		return s.Home()
	}
	return shard
}

// Assign says that a replica is on a shard. That is durable after the next Save.
func (s *Set) Assign(group wal.GroupID, replica uint64, shard *Shard) {
	next := place{shard, replica}
	if s.places == nil || s.places[group] == next {
		return
	}
	s.unsaved = s.unsaved || shard != s.Home() || s.Of(group) != s.Home()
	s.drop(group)
	s.places[group] = next
	s.replicas[shard]++
}

// Release forgets the place of a group that its shard's WAL does not have any more.
func (s *Set) Release(group wal.GroupID) {
	s.unsaved = s.unsaved || s.Of(group) != s.Home()
	s.drop(group)
}

func (s *Set) drop(group wal.GroupID) {
	if before, known := s.places[group]; known {
		s.replicas[before.shard]--
		delete(s.places, group)
	}
}

// Placed returns the groups that have a place, ascending. It is empty with one shard.
func (s *Set) Placed() (groups []wal.GroupID) {
	for group := range s.places {
		groups = append(groups, group)
	}
	slices.Sort(groups)
	return groups
}

// Save makes the places durable, if one has changed. It blocks on the disk of the data directory.
func (s *Set) Save() error {
	for _, shard := range s.unopened {
		if shard.FailedAlone && !slices.Contains(s.discarded, shard) && s.Home().Dir.HasDiscarded(shard.ID()) {
			s.discarded, s.unsaved = append(s.discarded, shard), true
		}
	}
	if !s.unsaved {
		return nil
	}
	err := s.Home().Dir.SetShards(s.list())
	s.unsaved = err != nil
	return err
}

func (s *Set) list() datadir.Shards {
	list, first := datadir.Shards{}, s.Home()
	for _, shard := range s.all[1:] {
		if shard.Number == 0 {
			first = shard
		}
		list[shard.ID()] = datadir.Shard{
			Disk: shard.Disk, Number: shard.Number, First: first.Dir.Owner(), Replicas: map[uint64]uint64{},
		}
	}
	for _, shard := range s.unopened {
		if shard.Used && !slices.Contains(s.discarded, shard) {
			list[shard.ID()] = datadir.Shard{
				Disk: shard.Disk, Number: shard.Number, First: shard.recordedFirst, Replicas: map[uint64]uint64{},
			}
		}
	}
	for group, at := range s.places {
		if at.shard != s.Home() {
			list[at.shard.ID()].Replicas[uint64(group)] = at.replica
		}
	}
	s.listRetired(list)
	return list
}
