package placement

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

// Layout is everything that the places of the replicas inside one node depend on.
type Layout struct {
	Node     int32
	Disks    []Disk // those that are online
	Shards   []Shard
	Replicas []LocalReplica
	Expected []Arrival // those that are not among Replicas yet
	// Observed is how long the write rates have been measured.
	Observed    time.Duration
	DiskPercent int
}

// Shard is a shard on a disk that is online.
type Shard struct {
	Disk    int  // an index into Layout.Disks
	Surplus bool // it is being emptied
	Others  int  // its Raft groups that are not in Layout.Replicas, such as witnesses
}

// LocalReplica is a replica on the node of a Layout.
type LocalReplica struct {
	Group     wal.GroupID
	Topic     image.TopicID
	Shard, To int   // indexes into Layout.Shards, which differ while it moves
	Bytes     int64 // once it has caught up
	Swing     int64 // see Load
	WriteRate int64 // bytes per second
	Leads     bool  // it is the preferred leader, so consumers and repairs read it
	Mobility  Mobility
}

// Mobility says for which reasons the planner may move a replica to another shard.
type Mobility uint8

// The levels of Mobility. Each includes the restrictions of those before it.
const (
	Movable       Mobility = iota
	MovesForSpace          // It leaves only a disk that is too full.
	Immobile               // It cannot move inside its node now.
	Pinned                 // An operator has placed it. It leaves its node only for a repair, a drain or racks.
)

// ShardPlanner places the replicas of one node on its shards. Each call sees the results of those before it.
// A node runs it for itself, so it works without a controller.
type ShardPlanner struct {
	Layout
	volumes    []*volume // for each disk
	disks      []bin
	shards     []bin
	scale      loads // of a disk
	topics     map[image.TopicID][]topicShare
	countedAll bool // topics lacks no topic of Replicas
}

// topicShare counts the replicas of one topic on a shard, and the preferred leaders among them.
type topicShare struct{ replicas, leaders int }

// NewShardPlanner returns the planner of a layout with at least one shard. It takes over Layout.Replicas.
func NewShardPlanner(layout Layout) *ShardPlanner {
	s := &ShardPlanner{
		Layout: layout, volumes: newVolumes(layout.Disks, layout.DiskPercent),
		topics: make(map[image.TopicID][]topicShare),
	}
	s.prepareBins()
	for at := range s.Replicas {
		r := &s.Replicas[at]
		if s.Observed < minObserved {
			r.WriteRate = 0
		}
		if s.count(r, 1); r.Shard != r.To {
			s.volumeOf(r.Shard).leaving += r.Bytes
		}
	}
	for _, v := range s.volumes {
		v.countUnassigned()
	}
	for _, arrival := range s.Expected {
		if v := s.volumeAt(arrival.Disk); v != nil {
			v.staying += arrival.Bytes
		}
	}
	s.findScale()
	return s
}

func (s *ShardPlanner) volumeOf(shard int) *volume { return s.volumes[s.Shards[shard].Disk] }

// volumeAt returns the volume of the disk with a path, or nil.
func (s *ShardPlanner) volumeAt(path string) *volume {
	if at := slices.IndexFunc(s.Disks, func(d Disk) bool { return d.Path == path }); at >= 0 {
		return s.volumes[at]
	}
	return nil
}

// takesReplicas reports whether a shard may get replicas that nobody has sent there.
func (s *ShardPlanner) takesReplicas(shard int) bool {
	return !s.Shards[shard].Surplus && !s.Disks[s.Shards[shard].Disk].Closed
}

// count adds a replica to its destination, or subtracts it if sign is -1.
func (s *ShardPlanner) count(r *LocalReplica, sign int) {
	s.volumeOf(r.To).staying += int64(sign) * r.Bytes
	s.shards[r.To].add(r, sign)
	s.disks[s.Shards[r.To].Disk].add(r, sign)
	if shares := s.topics[r.Topic]; shares != nil {
		shares[r.To].replicas += sign
		shares[r.To].leaders += sign * oneIf(r.Leads)
	}
}

// sharesOf returns what each shard has of a topic. The first call counts only that topic, which is all that
// the creation of one needs. The second counts all others.
func (s *ShardPlanner) sharesOf(topic image.TopicID) []topicShare {
	if s.topics[topic] != nil {
		return s.topics[topic]
	}
	counted := map[image.TopicID][]topicShare{topic: make([]topicShare, len(s.Shards))}
	for at := 0; at < len(s.Replicas) && !s.countedAll; at++ {
		r := &s.Replicas[at]
		if r.Topic != topic && (len(s.topics) == 0 || s.topics[r.Topic] != nil) {
			continue
		}
		if counted[r.Topic] == nil {
			counted[r.Topic] = make([]topicShare, len(s.Shards))
		}
		counted[r.Topic][r.To].replicas++
		counted[r.Topic][r.To].leaders += oneIf(r.Leads)
	}
	s.countedAll = len(s.topics) > 0
	maps.Copy(s.topics, counted)
	return s.topics[topic]
}

// Place returns the shard of a new replica, which needs one in any case. named, which may be nil, selects the
// shards that an operator has asked for. disk is that of its Arrival, which is among Layout.Expected.
func (s *ShardPlanner) Place(r LocalReplica, named func(shard int) bool, disk string) int {
	s.chooseForNew(&r, named, disk)
	s.Replicas = append(s.Replicas, r)
	s.count(&r, 1)
	return r.Shard
}

// PlaceIfItFits is like Place, but reports false and leaves the replica out if no disk has the space.
func (s *ShardPlanner) PlaceIfItFits(r LocalReplica, disk string) bool {
	if s.chooseForNew(&r, nil, disk); !s.volumeOf(r.Shard).fits(r.Bytes) {
		return false
	}
	s.Place(r, func(shard int) bool { return shard == r.Shard }, "")
	return true
}

// chooseForNew sets the shard of a new replica, and ends the reservation for it.
func (s *ShardPlanner) chooseForNew(r *LocalReplica, named func(shard int) bool, disk string) {
	reserved := s.volumeAt(disk)
	if reserved != nil {
		reserved.staying -= r.Bytes
	}
	r.Shard = s.choose(r, func(shard int) (int, bool) {
		switch v := s.volumeOf(shard); {
		case s.Shards[shard].Surplus:
			return 4, true
		case named != nil && named(shard):
			return 0, true
		case !s.takesReplicas(shard):
			return 3, true
		case v == reserved && v.fits(r.Bytes):
			return 1, true
		}
		return 2, true
	})
	r.To = r.Shard
}

// MoveTo plans the move of the replica with an index to one of the shards that an operator has named, whether
// it fits or not. It returns the destination, or -1 if no other shard is named.
func (s *ShardPlanner) MoveTo(index int, named func(shard int) bool) int {
	return s.relocate(index, func(shard int) (int, bool) {
		return 0, named(shard) && !s.Shards[shard].Surplus
	})
}

// MoveOff plans the move of the replica with an index off its shard. With offDisk it has to leave the disk,
// and otherwise it stays there if it can. It returns the destination, or -1 if the replica fits nowhere.
func (s *ShardPlanner) MoveOff(index int, offDisk bool) int {
	r := &s.Replicas[index]
	return s.relocate(index, func(shard int) (int, bool) {
		sameDisk := s.Shards[shard].Disk == s.Shards[r.Shard].Disk
		allowed := s.takesReplicas(shard) || sameDisk && !offDisk && !s.Shards[shard].Surplus
		return oneIf(!sameDisk), allowed && s.volumeOf(shard).fits(r.Bytes)
	})
}

// relocate moves a replica that has no move yet to the best other shard that rank accepts, and returns that
// or -1.
func (s *ShardPlanner) relocate(index int, rank func(shard int) (int, bool)) int {
	r := &s.Replicas[index]
	to := s.choose(r, func(shard int) (int, bool) {
		if shard == r.Shard {
			return 0, false
		}
		return rank(shard)
	})
	if to >= 0 {
		s.move(r, to)
	}
	return to
}

func (s *ShardPlanner) move(r *LocalReplica, to int) {
	s.count(r, -1)
	s.volumeOf(r.Shard).leaving += r.Bytes
	r.To = to
	s.count(r, 1)
}

// choose returns the best shard among those that rank accepts, or -1. After the rank and the space, the
// spread of the replica's topic decides: its partitions are likely to be equally busy, whereas the load of a
// new one is unknown. An empty disk would otherwise get all partitions of the next topic, and all their
// traffic.
func (s *ShardPlanner) choose(r *LocalReplica, rank func(shard int) (int, bool)) int {
	shares, onDisk := s.sharesOf(r.Topic), make([]topicShare, len(s.Disks))
	for shard, share := range shares {
		onDisk[s.Shards[shard].Disk].replicas += share.replicas
		onDisk[s.Shards[shard].Disk].leaders += share.leaders
	}
	best, leads := -1, oneIf(r.Leads)
	var bestKey [6]int
	var bestCost float64
	for shard, share := range shares {
		first, accepted := rank(shard)
		if !accepted {
			continue
		}
		disk, cost := onDisk[s.Shards[shard].Disk], s.costOn(r, shard)
		key := [...]int{
			first, s.volumeOf(shard).tightness(r.Bytes),
			leads * disk.leaders, disk.replicas, leads * share.leaders, share.replicas,
		}
		if best < 0 || cmp.Or(slices.Compare(key[:], bestKey[:]), cmp.Compare(cost, bestCost)) < 0 {
			best, bestKey, bestCost = shard, key, cost
		}
	}
	return best
}
