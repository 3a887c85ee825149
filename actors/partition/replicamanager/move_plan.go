package replicamanager

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/datadir"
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

// moves is the manager's state about moves between shards.
type moves struct {
	settings  mover.Settings
	requested map[string]string // disks or shards by the name of a replica
	unsaved   bool              // requested differs from the file
	preferred map[string]string // the same for replicas that do not exist yet
	pins      pins

	rates       writeRates
	improvement improvement
	backoffs    map[string]moveBackoff // by the name of a replica
	departures  []mover.Departure
	overheads   map[string]int64 // of each disk in the last layout; see mover.Departure
	placing     *layout          // for the new replicas of the present turn

	planned []*move // in the order in which they begin
	byName  map[string]*move
	workers map[string]*worker // the movers, by the name of a replica
	tokens  uint64

	removalDue map[*mover.Leftover]int // the tick of the next attempt, after a failure
}

func newMoves() moves {
	return moves{
		pins:      pins{Pins: datadir.Pins{Partitions: map[string]bool{}}},
		requested: map[string]string{}, preferred: map[string]string{}, backoffs: map[string]moveBackoff{},
		overheads: map[string]int64{},
		byName:    map[string]*move{}, workers: map[string]*worker{}, removalDue: map[*mover.Leftover]int{},
	}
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

func (a *Actor) hasShards() bool { return a.options.Shards.Several() }

// tickMoves runs every second.
func (a *Actor) tickMoves(c *kit.Context) {
	if !a.hasShards() {
		return
	}
	for _, m := range a.moves.planned {
		m.ticks, m.pause = m.ticks+1, max(m.pause-1, 0)
		if m.switches() && m.ticks > switchTicks {
			a.failMove(c, m, errSwitchOverdue)
		}
	}
	a.reviewMoves(c)
	a.savePins(c)
	a.saveRequests(c)
	if a.cleared {
		a.retireShards(c)
	}
}

// reviewMoves brings the plan up to date, and advances it.
func (a *Actor) reviewMoves(c *kit.Context) {
	if !a.hasShards() || !a.cleared || !a.registered() {
		return
	}
	a.moves.settings = a.options.Moves.Settings()
	a.guard(func() { a.options.Moves.UpdateRates(c.Now(), a.moves.settings.Rate) })
	a.planMoves(c)
	for _, m := range a.moves.planned {
		if m.phase == waiting {
			if m.obstacle = a.obstacleOf(m); m.obstacle == nil {
				m.ticks = 0
			}
		}
	}
	a.advanceMoves(c)
}

func (a *Actor) planMoves(c *kit.Context) {
	improves, before := a.improvementDue(), a.moves.planned
	if !improves && !a.mayMove() {
		a.moves.planned = nil
		return
	}
	replicas, byName := slices.Collect(a.eachReplica), map[string]*move{}
	a.moves.rates.sample(c.Now(), replicas)
	a.moves.departures = slices.DeleteFunc(slices.Clone(a.moves.departures), func(d mover.Departure) bool {
		return improves && d.IsOver(c.Now())
	})
	a.moves.planned = nil
	for _, replica := range replicas {
		if m := a.planMove(replica, improves); m != nil {
			if byName[m.name] = m; !m.automatic() {
				a.moves.planned = append(a.moves.planned, m)
			}
		}
	}
	for name := range a.moves.requested {
		if byName[name] == nil {
			a.dropRequest(name)
		}
	}
	a.moves.byName = byName
	for _, m := range before {
		if byName[m.name] != m {
			a.abortMove(c, m)
		} else if m.automatic() {
			a.moves.planned = append(a.moves.planned, m)
		}
	}
	a.askPlanner(c, replicas, improves)
}

// mayMove returns false if it is certain that no replica has to move.
func (a *Actor) mayMove() bool {
	isLeft := func(s *shard.Shard) bool { return a.mustLeave(s) && a.countOn(s) > 0 }
	return len(a.moves.requested)+len(a.moves.byName) > 0 || slices.ContainsFunc(a.options.Shards.All(), isLeft)
}

func (a *Actor) mustLeave(s *shard.Shard) bool { return s.Surplus || a.moves.settings.Drains(s.Disk) }

// planMove returns the move of a replica, or nil if it stays. A move keeps its destination while it can,
// unless the request has changed.
func (a *Actor) planMove(replica *partition.Replica, improves bool) *move {
	name, from := replica.Name(), partition.ShardOf(replica)
	m := a.moves.byName[name]
	if m != nil && m.replica != replica {
		m = nil
	}
	if m != nil && m.phase == recording {
		return m
	}
	dir := a.moves.requested[name]
	if named := a.firstShardOf(dir); dir != "" && (from.IsIn(dir) || named == nil || a.mustLeave(named)) {
		a.dropRequest(name)
		a.moves.pins.set(from.IsIn(dir) && a.moves.pins.Partitions[name], name)
		dir = ""
	}
	if dir == "" && !a.mustLeave(from) {
		if m != nil && m.automatic() && a.keepsImproving(m, improves) {
			return m
		}
		return nil
	}
	if m == nil {
		m = newMove(replica)
	}
	usable := m.to != nil && m.to.Offline() == nil && !a.mustLeave(m.to) &&
		(dir != "" || m.to.Disk == from.Disk || !a.moves.settings.Cordons(m.to.Disk))
	m.undecided = !usable || m.disk != dir || m.phase == waiting && m.failure != nil
	m.disk, m.reason = dir, image.ByHand
	return m
}

// askPlanner gives the moves their destinations, and with improves adds the automatic ones.
func (a *Actor) askPlanner(c *kit.Context, replicas []*partition.Replica, improves bool) {
	if !improves && !slices.ContainsFunc(a.moves.planned, func(m *move) bool { return m.undecided }) {
		return
	}
	l := a.newLayout(replicas)
	indexes := make(map[*partition.Replica]int, len(l.replicas))
	for index, replica := range l.replicas {
		indexes[replica] = index
	}
	for _, m := range a.moves.planned {
		var to *shard.Shard
		switch index, online := indexes[m.replica]; {
		case !m.undecided:
			continue
		case !online:
		case m.disk != "":
			to = l.shardAt(l.MoveTo(index, l.named(m.disk)))
		default:
			to = l.shardAt(l.MoveOff(index, a.moves.settings.Drains(partition.ShardOf(m.replica).Disk)))
		}
		if m.undecided = false; to != m.to {
			a.abortMove(c, m)
			m.to, m.failure, m.furthest = to, nil, 0
		}
	}
	if !improves {
		return
	}
	for _, m := range a.improve(l) {
		if a.moves.byName[m.name] == nil {
			a.moves.planned, a.moves.byName[m.name] = append(a.moves.planned, m), m
		}
	}
}

func (a *Actor) countOn(s *shard.Shard) (count int) {
	a.guard(func() { count = a.options.Shards.Count(s) })
	return count
}

// advanceMoves starts what can start, and publishes the moves.
func (a *Actor) advanceMoves(c *kit.Context) {
	a.removeLeftovers(c)
	running := 0
	for _, m := range a.moves.planned {
		if m.phase != waiting {
			running++
		}
	}
	var published []mover.Move
	for _, m := range a.moves.planned {
		if a.moves.byName[m.name] != m {
			continue
		}
		isDue := running < maxCopies && m.phase == waiting && m.pause == 0
		if isDue && a.moves.workers[m.name] == nil && a.obstacleOf(m) == nil {
			a.beginCopy(c, m)
			running++
		}
		published = append(published, mover.Move{
			Replica: m.replica, To: m.to, Reason: m.reason, Running: m.phase != waiting, Progress: m.progress,
			Err: m.problem(),
		})
	}
	last := &a.moves.improvement
	a.guard(func() {
		a.options.Moves.Publish(mover.Plan{
			Moves: published, Held: last.held, Version: last.version, Pinned: a.moves.pins.Partitions,
			Immobile: last.immobile, Departures: slices.Clip(a.moves.departures),
		})
	})
}

// obstacleOf returns why a move cannot begin, or nil.
func (a *Actor) obstacleOf(m *move) error {
	switch local := a.names[childName(m.replica.Topic, m.replica.Partition)]; {
	case local == nil || local.replica != m.replica || local.state != serving || m.replica.Log() == nil,
		m.replica.Offline() || partition.ShardOf(m.replica).Offline() != nil:
		return errNotRunning
	case m.to == nil && m.disk != "":
		return fmt.Errorf("%s is offline", m.disk)
	case m.to == nil:
		return errNoShard
	case m.replica.IsDamaged():
		return errDamaged
	case a.leftoverOn(m.to, m.name) != nil:
		return errOlderCopy
	}
	return nil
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
