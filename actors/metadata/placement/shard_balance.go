package placement

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/liveness"
)

// This file moves replicas between the shards of a node, for space and for balance. Every move for balance
// lowers this sum over all disks and shards, and over the dimensions of their load:
//
//	weight × share × (load / share / scale)²
//
// So balancing ends and never goes in circles. The share of a disk in the bytes follows its size. In the
// other dimensions all disks have the same share, which their shards divide. The bytes of a shard do not
// matter.

// The dimensions of the load of a disk or a shard.
const (
	byBytes = iota
	byWriteRate
	byLeaders
	byCount
	dimensions
)

type loads [dimensions]float64

var (
	weights = loads{byBytes: 1, byWriteRate: 1, byLeaders: 0.5, byCount: countWeight}
	// scaleFloors are added to the mean load of a disk, to make its scale. So a difference below a fifth of them
	// starts no balancing, however small the loads are.
	scaleFloors = loads{byBytes: 320 << 20, byWriteRate: 1280 << 10, byLeaders: 5, byCount: 5}
)

// observeWrites is how long the write rates have to be measured before they alone start a balancing.
const observeWrites = time.Minute

// ShardMove moves the replica with an index in Layout.Replicas to a shard.
type ShardMove struct {
	Replica, To int
	Reason      image.Reason // ForDisk or ForBalance
}

// bin is a disk or a shard.
type bin struct {
	load, share loads   // A dimension without a share does not count.
	swing       float64 // the sum of the squares of LocalReplica.Swing
}

func loadOf(r *LocalReplica) loads {
	return loads{float64(r.Bytes), float64(r.WriteRate), float64(oneIf(r.Leads)), 1}
}

func (b *bin) add(r *LocalReplica, sign int) {
	for dimension, load := range loadOf(r) {
		b.load[dimension] += float64(sign) * load
	}
	b.swing += float64(sign) * float64(r.Swing) * float64(r.Swing)
}

// prepareBins sets the shares.
func (s *ShardPlanner) prepareBins() {
	s.disks, s.shards = make([]bin, len(s.Disks)), make([]bin, len(s.Shards))
	shardsOn, sizes, mean := make([]float64, len(s.Disks)), make([]float64, len(s.Disks)), 0.0
	for _, shard := range s.Shards {
		shardsOn[shard.Disk] += float64(oneIf(!shard.Surplus))
	}
	for at, v := range s.volumes {
		sharing := 0
		for _, other := range s.volumes {
			sharing += oneIf(other == v)
		}
		sizes[at] = float64(max(v.Total, 1)) / float64(sharing)
		mean += sizes[at] / float64(len(sizes))
	}
	for at := range s.disks {
		s.disks[at].share = loads{sizes[at] / mean, 1, 1, 1}
	}
	for at, shard := range s.Shards {
		share := 1 / max(shardsOn[shard.Disk], 1)
		s.shards[at].share = loads{0, share, share, share}
		s.shards[at].load[byCount] += float64(shard.Others)
		s.disks[shard.Disk].load[byCount] += float64(shard.Others)
	}
	s.scale = scaleFloors
	if mean > 1 {
		s.scale[byBytes] = min(s.scale[byBytes], mean/4)
	}
}

// findScale follows the counting of all replicas.
func (s *ShardPlanner) findScale() {
	for _, disk := range s.disks {
		for dimension, load := range disk.load {
			s.scale[dimension] += load / float64(len(s.disks))
		}
	}
}

// costOn returns by how much the sum grows if a shard gets a replica.
func (s *ShardPlanner) costOn(r *LocalReplica, shard int) (cost float64) {
	for _, b := range []*bin{&s.disks[s.Shards[shard].Disk], &s.shards[shard]} {
		for dimension, load := range loadOf(r) {
			if share, scale := b.share[dimension], s.scale[dimension]; share > 0 {
				cost += weights[dimension] * load * (2*b.load[dimension] + load) / share / scale / scale
			}
		}
	}
	return cost
}

// Improve returns up to limit moves that relieve the disks and even out the shards. Each helps only after
// those before it. Balancing goes on if it has begun, and otherwise begins if the shards are very uneven.
func (s *ShardPlanner) Improve(limit int, begun bool) (moves []ShardMove) {
	if moves = s.relieve(limit); !begun {
		if replica, _ := s.bestMove(startTolerance, s.Observed >= observeWrites); replica < 0 {
			return moves
		}
	}
	for len(moves) < limit {
		replica, to := s.bestMove(stopTolerance, true)
		if replica < 0 {
			break
		}
		s.move(&s.Replicas[replica], to)
		moves = append(moves, ShardMove{replica, to, image.ForBalance})
	}
	return moves
}

// relieve moves the largest replicas that other disks have room for, until no disk is above the limit.
func (s *ShardPlanner) relieve(limit int) (moves []ShardMove) {
	var candidates []int
	for at := range s.Replicas {
		r := &s.Replicas[at]
		if v := s.volumeOf(r.Shard); r.Shard == r.To && r.Mobility <= MovesForSpace && v.notices(r.Bytes) &&
			v.tooFull() {
			candidates = append(candidates, at)
		}
	}
	slices.SortStableFunc(candidates, func(a, b int) int {
		return cmp.Compare(s.Replicas[b].Bytes, s.Replicas[a].Bytes)
	})
	for _, at := range candidates {
		r := &s.Replicas[at]
		if len(moves) == limit || !s.volumeOf(r.Shard).tooFull() {
			continue
		}
		to := s.relocate(at, func(shard int) (int, bool) {
			return 0, s.takesReplicas(shard) && s.volumeOf(shard).hasRoom(r.Bytes)
		})
		if to >= 0 {
			moves = append(moves, ShardMove{at, to, image.ForDisk})
		}
	}
	return moves
}

// slope describes the moves from one shard to another. A replica with a load x lowers the sum by
// x × (linear - x × square) in each dimension.
type slope struct {
	to             int
	linear, square loads
}

// slopeOf returns the slope between two shards, and whether any replica could gain from it. A tolerance
// counts against a move in every dimension, so a replica is copied only for a gain that is worth its size.
func (s *ShardPlanner) slopeOf(from, to int, t tolerance, withRates bool) (found slope, falls bool) {
	found.to = to
	disks := [2]*bin{&s.disks[s.Shards[from].Disk], &s.disks[s.Shards[to].Disk]}
	for dimension, scale := range s.scale {
		weight := weights[dimension] / scale / scale
		if dimension == byWriteRate && !withRates {
			continue
		}
		var gap, square, levels float64
		for _, pair := range [][2]*bin{disks, {&s.shards[from], &s.shards[to]}} {
			a, b := pair[0], pair[1]
			if a.share[dimension] > 0 {
				levels++
				gap += a.load[dimension]/a.share[dimension] - b.load[dimension]/b.share[dimension]
				square += float64(oneIf(a != b)) * (1/a.share[dimension] + 1/b.share[dimension]) / 2
			}
		}
		if planted.OvershootShards {
			square = 0
		}
		tolerated := t.relative * scale
		if dimension == byBytes && disks[0] != disks[1] && disks[1].load[byBytes] > 0 {
			tolerated += t.swing * math.Sqrt(max(disks[0].swing+disks[1].swing, 0))
		}
		found.linear[dimension], found.square[dimension] = weight*(gap/levels-tolerated), weight*square/levels
		falls = falls || found.linear[dimension] > 0
	}
	return found, falls
}

// bestMove returns the move for balance that lowers the sum most. replica is -1 if there is none.
func (s *ShardPlanner) bestMove(t tolerance, withRates bool) (replica, to int) {
	liveness.Advance()
	slopes := make([][]slope, len(s.Shards))
	for from := range s.Shards {
		for to := range s.Shards {
			if from == to || !s.takesReplicas(from) || !s.takesReplicas(to) {
				continue
			}
			if found, falls := s.slopeOf(from, to, t, withRates); falls {
				slopes[from] = append(slopes[from], found)
			}
		}
	}
	replica, most := -1, 0.0
	for at := range s.Replicas {
		r := &s.Replicas[at]
		if r.Mobility != Movable || r.Shard != r.To {
			continue
		}
		load := loadOf(r)
		for i := range slopes[r.Shard] {
			slope, gain := &slopes[r.Shard][i], 0.0
			for dimension, x := range load {
				gain += x * (slope.linear[dimension] - x*slope.square[dimension])
			}
			better := gain > most || gain == most && replica >= 0 && s.shuffled(at) < s.shuffled(replica)
			if better && s.takes(slope.to, r) {
				replica, to, most = at, slope.to, gain
			}
		}
	}
	return replica, to
}

// shuffled orders replicas with the same load. So a new shard gets a part of every topic, and the nodes do
// not move the replicas of one partition at the same time.
func (s *ShardPlanner) shuffled(index int) uint64 { return shuffle(s.Replicas[index].Group, s.Node) }

// takes reports whether a shard may get a replica for the sake of balance. It also needs room for what
// retention has just freed, or the replica would soon have to leave again.
func (s *ShardPlanner) takes(shard int, r *LocalReplica) bool {
	v := s.volumeOf(shard)
	if s.Disks[s.Shards[shard].Disk].Slow {
		return false
	}
	if v == s.volumeOf(r.Shard) {
		return v.keepsLimit(r.Bytes)
	}
	swing := math.Sqrt(max(s.disks[s.Shards[shard].Disk].swing, 0) + float64(r.Swing)*float64(r.Swing))
	return v.hasRoom(r.Bytes + int64(swing))
}
