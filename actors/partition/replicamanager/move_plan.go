package replicamanager

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file derives which replicas have to move to another shard of the node. No plan is stored: it follows
// from the requests of clients, the drained disks, the surplus shards and the load (shard_balance.go).
// placement.ShardPlanner chooses the destinations, and package mover describes a move.

const (
	// maxCopies is how many replicas move at once.
	maxCopies = 2
	// maxMovePause is the most ticks between two attempts.
	maxMovePause = 300
	// obstacleTicks is how long a move may be unable to begin until that counts as a problem.
	obstacleTicks = 10
)

var (
	errNoShard     = errors.New("no other disk of the node takes replicas and has room for it")
	errNotRunning  = errors.New("the replica does not run")
	errDamaged     = errors.New("the replica is damaged")
	errOlderCopy   = errors.New("an older copy on that disk has to be removed first")
	errFallsBehind = errors.New("records arrive faster than they are copied")
	errNotRecorded = errors.New("the list of shards in the data directory cannot be written")
)

// shardPlanner decides on which shard a new replica starts, and which replicas move where. It sends nothing
// and writes no file. A replica has at most one move, which stays in the plan once its phase is recording.
type shardPlanner struct {
	cluster  *clusterView
	index    *groupIndex
	places   *shardPlaces
	requests *moveRequests
	table    *mover.Table
	ticks    *int // the manager's clock
	settings mover.Settings

	rates       writeRates
	improvement improvement
	backoffs    map[string]moveBackoff // by the name of a replica
	departures  []mover.Departure
	overheads   map[string]int64     // of each disk in the last layout; see mover.Departure
	placing     *layout              // for the new replicas of the present turn
	givenUp     map[wal.GroupID]bool // groups whose replicas here an operator has given up with their disk

	planned []*move // in the order in which they begin
	byName  map[string]*move
}

// move is a replica that has to go to another shard.
type move struct {
	replica   *partition.Replica
	name      string       // of the replica
	to        *shard.Shard // nil if none can take it
	disk      string       // that a client had asked for when to was chosen, or ""
	reason    image.Reason // see mover.Move
	undecided bool         // the planner is about to choose to
	phase     movePhase
	progress  *mover.Progress
	copied    wal.Checkpoint // from the phase stopping on
	token     uint64         // of the requests to the WALs
	ticks     int            // in this phase, or with this obstacle

	obstacle error // why it cannot begin
	failure  error // of the last attempt, until a later one gets further
	furthest protocol.Offset
	failures int
	pause    int // ticks until the next attempt
}

func newMove(replica *partition.Replica) *move {
	return &move{replica: replica, name: replica.Name(), progress: new(mover.Progress)}
}

// planMoves brings the plan up to date. It returns the moves whose attempts have to end, because they have
// left the plan or have got another destination.
func (pl *shardPlanner) planMoves(now time.Time) (ended []*move) {
	improves, before := pl.improvementDue(), pl.planned
	if !improves && !pl.mayMove() {
		pl.planned = nil
		return nil
	}
	replicas, byName := slices.Collect(pl.index.eachReplica), map[string]*move{}
	pl.rates.sample(now, replicas)
	pl.departures = slices.DeleteFunc(slices.Clone(pl.departures), func(d mover.Departure) bool {
		return improves && d.IsOver(now)
	})
	pl.planned = nil
	for _, replica := range replicas {
		if m := pl.planMove(replica, improves); m != nil {
			if byName[m.name] = m; !m.automatic() {
				pl.planned = append(pl.planned, m)
			}
		}
	}
	for name := range pl.requests.requested {
		if byName[name] == nil {
			pl.requests.drop(name)
		}
	}
	pl.byName = byName
	for _, m := range before {
		if byName[m.name] != m {
			ended = append(ended, m)
		} else if m.automatic() {
			pl.planned = append(pl.planned, m)
		}
	}
	return append(ended, pl.chooseDestinations(replicas, improves)...)
}

// mayMove returns false if it is certain that no replica has to move.
func (pl *shardPlanner) mayMove() bool {
	isLeft := func(s *shard.Shard) bool { return pl.mustLeave(s) && pl.places.countOn(s) > 0 }
	return len(pl.requests.requested)+len(pl.byName) > 0 || slices.ContainsFunc(pl.places.shards.All(), isLeft)
}

func (pl *shardPlanner) mustLeave(s *shard.Shard) bool {
	return s.Surplus || pl.settings.Drains(s.Disk)
}

// planMove returns the move of a replica, or nil if it stays. A move keeps its destination while it can,
// unless the request has changed.
func (pl *shardPlanner) planMove(replica *partition.Replica, improves bool) *move {
	name, from := replica.Name(), replica.Shard()
	m := pl.byName[name]
	if m != nil && m.replica != replica {
		m = nil
	}
	if m != nil && m.phase == recording {
		return m
	}
	dir := pl.requests.requested[name]
	named := pl.places.firstShardOf(dir)
	if dir != "" && (from.IsIn(dir) || named == nil || pl.mustLeave(named)) {
		pl.requests.drop(name)
		pl.requests.pins.set(from.IsIn(dir) && pl.requests.pins.Partitions[name], name)
		dir = ""
	}
	if dir == "" && !pl.mustLeave(from) {
		if m != nil && m.automatic() && pl.keepsImproving(m, improves) {
			return m
		}
		return nil
	}
	if m == nil {
		m = newMove(replica)
	}
	usable := m.to != nil && m.to.Offline() == nil && !pl.mustLeave(m.to) &&
		(dir != "" || m.to.Disk == from.Disk || !pl.settings.Cordons(m.to.Disk))
	m.undecided = !usable || m.disk != dir || m.phase == waiting && m.failure != nil
	m.disk, m.reason = dir, image.ByHand
	return m
}

// chooseDestinations gives the moves their destinations, and with improves adds the automatic ones.
// It returns the moves whose destination has changed.
func (pl *shardPlanner) chooseDestinations(replicas []*partition.Replica, improves bool) (ended []*move) {
	if !improves && !slices.ContainsFunc(pl.planned, func(m *move) bool { return m.undecided }) {
		return nil
	}
	l := pl.newLayout(replicas)
	indexes := make(map[*partition.Replica]int, len(l.replicas))
	for index, replica := range l.replicas {
		indexes[replica] = index
	}
	for _, m := range pl.planned {
		var to *shard.Shard
		switch index, online := indexes[m.replica]; {
		case !m.undecided:
			continue
		case !online:
		case m.disk != "":
			to = l.shardAt(l.MoveTo(index, l.named(m.disk)))
		default:
			to = l.shardAt(l.MoveOff(index, pl.settings.Drains(m.replica.Shard().Disk)))
		}
		if m.undecided = false; to != m.to {
			ended = append(ended, m)
			m.to, m.failure, m.furthest = to, nil, 0
		}
	}
	if !improves {
		return ended
	}
	for _, m := range pl.improve(l) {
		if pl.byName[m.name] == nil {
			pl.planned, pl.byName[m.name] = append(pl.planned, m), m
		}
	}
	return ended
}

// problem returns why a move does not advance, or nil.
func (m *move) problem() error {
	if end, _ := m.progress.Copied(); m.phase == copying && end > m.furthest {
		m.failure = nil
	}
	switch {
	case m.phase == recording:
		return errNotRecorded
	case m.automatic():
		return nil
	case m.phase == copying && m.progress.FallsBehind():
		return errFallsBehind
	case m.phase == waiting && m.ticks >= obstacleTicks:
		return cmp.Or(m.obstacle, m.failure)
	}
	return m.failure
}
