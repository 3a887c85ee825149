package replicamanager

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file derives which replicas have to move to another shard of the node. No plan is stored: it follows
// from the requests of clients, the drained disks and the surplus shards. Package mover describes a move.

const (
	// maxCopies is how many replicas move at once.
	maxCopies = 2
	// maxMovePause is the most ticks between two attempts.
	maxMovePause = 300
	// obstacleTicks is how long a move may be unable to begin until that counts as a problem.
	obstacleTicks = 10
)

var (
	errNoShard     = errors.New("no other disk of the node takes replicas")
	errNotRunning  = errors.New("the replica does not run")
	errDamaged     = errors.New("the replica is damaged")
	errOlderCopy   = errors.New("an older copy on that disk has to be removed first")
	errFallsBehind = errors.New("records arrive faster than they are copied")
	errNotRecorded = errors.New("the list of shards in the data directory cannot be written")
)

// moves is the manager's state about moves between shards.
type moves struct {
	settings  mover.Settings
	requested map[string]string // disks by the name of a replica
	unsaved   bool              // requested differs from the file
	preferred map[string]string // the same for replicas that do not exist yet

	planned []*move // ordered by topic and partition
	byName  map[string]*move
	workers map[string]*worker // the movers, by the name of a replica
	tokens  uint64

	removalDue map[*mover.Leftover]int // the tick of the next attempt, after a failure
}

func newMoves() moves {
	return moves{
		requested: map[string]string{}, preferred: map[string]string{},
		byName: map[string]*move{}, workers: map[string]*worker{}, removalDue: map[*mover.Leftover]int{},
	}
}

// move is a replica that has to go to another shard.
type move struct {
	replica  *partition.Replica
	name     string       // of the replica
	to       *shard.Shard // nil if none can take it
	disk     string       // that a client had asked for when to was chosen, or ""
	phase    movePhase
	progress *mover.Progress
	copied   wal.Checkpoint // from the phase stopping on
	token    uint64         // of the requests to the WALs
	ticks    int            // in this phase, or with this obstacle

	obstacle error // why it cannot begin
	failure  error // of the last attempt, until a later one gets further
	furthest protocol.Offset
	failures int
	pause    int // ticks until the next attempt
}

func (a *Actor) hasShards() bool {
	return len(a.options.Shards.All())+len(a.options.Shards.Unopened()) > 1
}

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
	before := a.moves.planned
	a.moves.planned = nil
	incoming := map[*shard.Shard]load{}
	for _, m := range before {
		incoming[m.to] = incoming[m.to].plus(m.replica, 1)
	}
	byName := map[string]*move{}
	for _, replica := range a.mayMove() {
		if m := a.planMove(c, replica, incoming); m != nil {
			a.moves.planned, byName[m.name] = append(a.moves.planned, m), m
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
		}
	}
}

// mayMove returns the local replicas, unless it is certain that none has to move.
func (a *Actor) mayMove() (replicas []*partition.Replica) {
	possible := len(a.moves.requested)+len(a.moves.byName) > 0
	for _, s := range a.options.Shards.All() {
		possible = possible || a.mustLeave(s) && a.countOn(s) > 0
	}
	a.options.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if possible && replica != nil {
				replicas = append(replicas, replica)
			}
		}
		return possible
	})
	return replicas
}

func (a *Actor) mustLeave(s *shard.Shard) bool { return s.Surplus || a.moves.settings.Drains(s.Disk) }

// planMove returns the move of a replica, or nil if it stays. A move keeps its destination while it can,
// unless the request has changed.
func (a *Actor) planMove(c *kit.Context, replica *partition.Replica, incoming map[*shard.Shard]load) *move {
	name, from := replica.Name(), partition.ShardOf(replica)
	m := a.moves.byName[name]
	if m != nil && m.replica == replica && m.phase == recording {
		return m
	}
	disk := a.moves.requested[name]
	if disk != "" && (disk == from.Disk || a.moves.settings.Drains(disk) || a.firstShardOf(disk) == nil) {
		a.dropRequest(name)
		disk = ""
	}
	if disk == "" && !a.mustLeave(from) {
		return nil
	}
	if m == nil || m.replica != replica {
		m = &move{replica: replica, name: name, progress: new(mover.Progress)}
	}
	allowed := func(s *shard.Shard) bool {
		if s == from || a.mustLeave(s) || s.Offline() != nil {
			return false
		}
		return s.Disk == disk || disk == "" && (s.Disk == from.Disk || !a.moves.settings.Cordons(s.Disk))
	}
	if m.to != nil && m.disk == disk && allowed(m.to) && (m.phase != waiting || m.failure == nil) {
		return m
	}
	m.disk, incoming[m.to] = disk, incoming[m.to].plus(replica, -1)
	if to := a.destination(replica, allowed, incoming); to != m.to {
		a.abortMove(c, m)
		m.to, m.failure, m.furthest = to, nil, 0
	}
	incoming[m.to] = incoming[m.to].plus(replica, 1)
	return m
}

// load is what is on its way to a shard.
type load struct {
	replicas int
	bytes    int64
}

func (l load) plus(replica *partition.Replica, sign int) load {
	return load{l.replicas + sign, l.bytes + int64(sign)*sizeOf(replica)}
}

func sizeOf(replica *partition.Replica) int64 {
	if view := replica.View(); view != nil {
		return view.Size()
	}
	return 0
}

// destination returns the allowed shard that suits a replica best, or nil. Space counts first. A replica
// that only has to leave a surplus shard stays on its disk.
func (a *Actor) destination(
	replica *partition.Replica, allowed func(*shard.Shard) bool, incoming map[*shard.Shard]load,
) (best *shard.Shard) {
	rank := func(s *shard.Shard) int {
		rank := a.countOn(s) + incoming[s].replicas
		if s.Disk != partition.ShardOf(replica).Disk {
			rank += 1 << 28
		}
		if s.Space.Free()-s.Space.Needed() < incoming[s].bytes+sizeOf(replica) {
			rank += 1 << 29
		}
		return rank
	}
	for _, s := range a.options.Shards.All() {
		if allowed(s) && (best == nil || rank(s) < rank(best)) {
			best = s
		}
	}
	return best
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
		published = append(published,
			mover.Move{Replica: m.replica, To: m.to, Progress: m.progress, Err: m.problem()})
	}
	a.guard(func() { a.options.Moves.Publish(published) })
}

// obstacleOf returns why a move cannot begin, or nil.
func (a *Actor) obstacleOf(m *move) error {
	if disk := a.moves.requested[m.name]; m.to == nil && disk != "" {
		return fmt.Errorf("%s is offline", disk)
	}
	switch local := a.names[childName(m.replica.Topic, m.replica.Partition)]; {
	case m.to == nil:
		return errNoShard
	case local == nil || local.replica != m.replica || local.leaving || m.replica.Log() == nil,
		m.replica.Offline() || partition.ShardOf(m.replica).Offline() != nil:
		return errNotRunning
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
	case m.phase == copying && m.progress.FallsBehind():
		return errFallsBehind
	case m.phase == waiting && m.ticks >= obstacleTicks:
		return cmp.Or(m.obstacle, m.failure)
	}
	return m.failure
}
