package replicamanager

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// movePhase is the phase of a move. Until recording, any failure or a restart of the manager starts the
// replica again on its source, which has not changed. In recording, either list of shards may be on the disk.
//
//	phase      begins in             the manager waits for                       the replica
//	waiting    planMoves, abortMove  its turn, or the end of an obstacle         runs on the source
//	copying    beginCopy             the mover                                   runs on the source
//	stopping   stopSource            the replica's actor to stop its Raft group  stops
//	loading    onSourceStopped       the WAL of the source                       is stopped
//	writing    onSourceLoaded        the WAL of the destination                  is stopped
//	recording  onDestinationWritten  the list of shards to be durable            is stopped
//
// The manager asks the WALs itself. A Load that a mover had sent late would disturb the restarted replica.
type movePhase uint8

const (
	waiting movePhase = iota
	copying
	stopping
	loading
	writing
	recording
)

const (
	// switchTicks bounds each phase in which the replica is stopped and could start again.
	switchTicks = 10
	// moverPrefix begins the names of the movers.
	moverPrefix = "mover-"
)

var (
	errSwitchOverdue = errors.New("the switch to the copy has taken too long")
	errMoverFailed   = errors.New("the actor that does it has failed")
	errOvertaken     = errors.New("the replica has installed a snapshot since it was copied")
)

func (m *move) switches() bool { return m.phase >= stopping && m.phase < recording }

func (m *move) become(phase movePhase) { m.phase, m.ticks = phase, 0 }

// tickMoves runs every second.
func (a *Actor) tickMoves(c *kit.Context) {
	if !a.places.shards.Several() {
		return
	}
	for _, m := range a.planner.planned {
		m.ticks, m.pause = m.ticks+1, max(m.pause-1, 0)
		if m.switches() && m.ticks > switchTicks {
			a.failMove(c, m, errSwitchOverdue)
		}
	}
	a.reviewMoves(c)
	a.requests.savePins(c)
	a.requests.save(c)
	if a.strays.cleared {
		a.places.retireShards(c, a.leftovers.all())
	}
}

// reviewMoves brings the plan up to date, and advances it.
func (a *Actor) reviewMoves(c *kit.Context) {
	if !a.places.shards.Several() || !a.strays.cleared || !a.cluster.registered() {
		return
	}
	a.planner.settings = a.options.Moves.Settings()
	c.Guard(func() { a.options.Moves.UpdateRates(c.Now(), a.planner.settings.Rate) })
	for _, m := range a.planner.planMoves(c.Now()) {
		a.abortMove(c, m)
	}
	for _, m := range a.planner.planned {
		if m.phase == waiting {
			if m.obstacle = a.obstacleOf(m); m.obstacle == nil {
				m.ticks = 0
			}
		}
	}
	a.advanceMoves(c)
}

// advanceMoves starts what can start, and publishes the moves.
func (a *Actor) advanceMoves(c *kit.Context) {
	a.leftovers.removeDue(c)
	running := 0
	for _, m := range a.planner.planned {
		if m.phase != waiting {
			running++
		}
	}
	var published []mover.Move
	for _, m := range a.planner.planned {
		if a.planner.byName[m.name] != m {
			continue
		}
		isDue := running < maxCopies && m.phase == waiting && m.pause == 0
		if isDue && a.leftovers.workers[m.name] == nil && a.obstacleOf(m) == nil {
			a.beginCopy(c, m)
			running++
		}
		published = append(published, mover.Move{
			Replica: m.replica, To: m.to, Reason: m.reason, Running: m.phase != waiting, Progress: m.progress,
			Err: m.problem(),
		})
	}
	last := &a.planner.improvement
	c.Guard(func() {
		a.options.Moves.Publish(mover.Plan{
			Moves: published, Held: last.held, Version: last.version, Pinned: a.requests.pins.Partitions,
			Immobile: last.immobile, Departures: slices.Clip(a.planner.departures),
		})
	})
}

// obstacleOf returns why a move cannot begin, or nil.
func (a *Actor) obstacleOf(m *move) error {
	switch local := a.actors.names[childName(m.replica.Topic, m.replica.Partition)]; {
	case local == nil || local.replica != m.replica || local.state != serving || m.replica.Log() == nil,
		m.replica.Offline() || m.replica.Shard().Offline() != nil:
		return errNotRunning
	case m.to == nil && m.disk != "":
		return fmt.Errorf("%s is offline", m.disk)
	case m.to == nil:
		return errNoShard
	case m.replica.IsDamaged():
		return errDamaged
	case a.leftovers.on(m.to, m.name) != nil:
		return errOlderCopy
	}
	return nil
}

func (a *Actor) beginCopy(c *kit.Context, m *move) {
	replica := m.replica
	m.become(copying)
	m.progress = new(mover.Progress)
	w := &worker{progress: m.progress, replica: replica, move: m}
	w.leftover = a.leftovers.add(mover.Leftover{
		Shard: m.to, Name: replica.Name(), TopicID: replica.TopicID, Partition: replica.Partition, Partial: true,
	})
	m.to.WAL.Tell(walactor.Load{Group: replica.Group}) // It may still refuse the group because of a failure.
	a.leftovers.spawn(c, w, mover.CopySpec(replica, a.places.on(m.to), a.options.Moves, w.progress))
}

// onMoverTerminated follows the end of the mover of the replica with a name.
func (a *Actor) onMoverTerminated(c *kit.Context, name string) {
	w := a.leftovers.workers[name]
	if w == nil {
		return
	}
	delete(a.leftovers.workers, name)
	outcome := w.progress.Outcome()
	if outcome == nil {
		outcome = &mover.Outcome{Err: errMoverFailed}
	}
	switch m := w.move; {
	case w.replica == nil:
		a.leftovers.onRemoved(c, w.leftover, outcome.Err)
	case m == nil:
		c.Guard(func() { w.replica.HoldCheckpoints(false) })
	case outcome.Err != nil:
		a.failMove(c, m, outcome.Err)
	default:
		a.stopSource(c, m, outcome.Checkpoint)
	}
	a.resume(c, name)
	a.advanceMoves(c)
}

func (a *Actor) stopSource(c *kit.Context, m *move, copied wal.Checkpoint) {
	local := a.actors.hosting(m.replica)
	if local == nil || local.state != serving {
		a.failMove(c, m, errNotRunning)
		return
	}
	m.become(stopping)
	m.copied = copied
	local.stop(pausing)
	a.tracker.withdraw(c, m.replica.Group, a.options.NodeID)
}

// onSourceStopped loads the Raft state. The Load comes after all appends of the stopped group.
func (a *Actor) onSourceStopped(c *kit.Context, local *hosted) {
	switch m := a.planner.byName[local.replica.Name()]; {
	case m == nil || m.replica != local.replica || m.phase != stopping:
		a.resume(c, local.replica.Name())
	case !m.replica.HasStopped():
		a.failMove(c, m, errNotRunning)
	default:
		m.become(loading)
		a.moveTokens++
		m.token = moveToken | a.moveTokens
		m.replica.Shard().WAL.Tell(walactor.Load{
			Group: m.replica.Group, ReplyTo: c.Self(), Token: m.token,
		})
	}
}

// awaiting returns the move that waits for a reply in a phase, or nil.
func (a *Actor) awaiting(group wal.GroupID, token uint64, phase movePhase) *move {
	if replica := a.index.local(group); replica != nil {
		if m := a.planner.byName[replica.Name()]; m != nil && m.token == token && m.phase == phase {
			return m
		}
	}
	return nil
}

func (a *Actor) onSourceLoaded(c *kit.Context, loaded walactor.Loaded) {
	m := a.awaiting(loaded.Group, loaded.Token, loading)
	if m == nil {
		return
	}
	update, err := movedState(loaded, m.copied)
	if err != nil {
		a.failMove(c, m, err)
		return
	}
	m.become(writing)
	a.leftovers.add(leftoverOf(m.replica, m.to))
	m.to.WAL.Tell(walactor.Append{Update: update, ReplyTo: c.Self(), Token: m.token})
}

// movedState returns the first update of a group on its new shard: the term, the vote and the membership of
// the source, the checkpoint of the copy, and all entries after that, whether they are committed or not.
func movedState(loaded walactor.Loaded, copied wal.Checkpoint) (wal.Update, error) {
	s := loaded.State
	covered := int(copied.Index - s.Checkpoint.Index)
	switch {
	case loaded.Err != nil:
		return wal.Update{}, fmt.Errorf("load the Raft log: %w", loaded.Err)
	case copied.Index < s.Checkpoint.Index:
		return wal.Update{}, errOvertaken
	case !loaded.Found || covered > len(s.Entries) || covered > 0 && s.Entries[covered-1].Term != copied.Term:
		return wal.Update{}, fmt.Errorf("the Raft log lacks entry %d of term %d", copied.Index, copied.Term)
	}
	if planted.MoveWithoutEntries {
		s.Entries, s.Hard.Commit = s.Entries[:covered], 0
	}
	s.Hard.Commit = max(s.Hard.Commit, copied.Index)
	return wal.Update{
		Group: loaded.Group, Remove: true, Hard: &s.Hard, ConfState: s.ConfState, Checkpoint: &copied,
		Entries: s.Entries[covered:],
	}, nil
}

// onDestinationWritten commits a move. updateTable saves the place, makes the new handle and ends the move.
func (a *Actor) onDestinationWritten(c *kit.Context, written walactor.Appended) {
	m := a.awaiting(written.Group, written.Token, writing)
	if m == nil {
		return
	}
	if err := cmp.Or(written.Err, m.to.Offline()); err != nil {
		a.failMove(c, m, fmt.Errorf("write the Raft log: %w", err))
		return
	}
	replica, from := m.replica, m.replica.Shard()
	source := leftoverOf(replica, from)
	source.Log = replica.Log()
	a.leftovers.add(source)
	a.places.assign(replica.Group, replica.ID, m.to)
	m.become(recording)
	if m.disk == "" { // A drain has moved it, or the planner.
		a.requests.pins.set(false, m.name)
	}
	bytes, _ := mover.SizeOf(replica)
	a.planner.departures = append(a.planner.departures, mover.Departure{
		Disk: from.Disk, Bytes: bytes, At: c.Now(), Overhead: a.planner.overheads[from.Disk],
	})
	c.Log().Info().Str("topic", replica.Topic).Int32("partition", replica.Partition).Str("from", from.Path()).
		Str("to", m.to.Path()).Stringer("reason", m.reason).Msg("replica has moved to another shard")
	moved := events.OfNode(events.ShardMoved, a.options.NodeID, "has moved replicas from %s to %s", from.Path(),
		m.to.Path())
	moved.Topics, moved.Count = []string{replica.Topic}, 1
	c.Publish(moved.Because(m.reason.Cause()))
	a.followPartitions(c, replica.TopicID, replica.Partition)
	a.advanceMoves(c)
}

// holdsBack reports whether the actor of a replica may not start yet: the replica is being switched, or its
// directory is in use or has yet to be cleared of a deleted topic.
func (a *Actor) holdsBack(replica *partition.Replica) bool {
	if !a.places.shards.Several() {
		return false
	}
	name, s := replica.Name(), replica.Shard()
	m, w, leftover := a.planner.byName[name], a.leftovers.workers[name], a.leftovers.on(s, name)
	return m != nil && m.replica == replica && m.switches() || w != nil && w.leftover.Shard == s ||
		leftover != nil && leftover.TopicID != replica.TopicID && leftover.Failures == 0
}

// resume starts the replica with a name, if it was held back.
func (a *Actor) resume(c *kit.Context, name string) {
	if index, is := partitionIndex(name); is {
		replica := a.options.Table.Lookup(name[:strings.LastIndexByte(name, '-')], index)
		if replica != nil && a.actors.hosting(replica) == nil {
			a.followPartitions(c, replica.TopicID, index)
		}
	}
}

// failMove ends an attempt. The next one follows after a backoff.
func (a *Actor) failMove(c *kit.Context, m *move, err error) {
	c.Log().Warn().Err(err).Str("topic", m.replica.Topic).Int32("partition", m.replica.Partition).
		Str("to", m.to.Path()).Msg("cannot move a replica to another shard; trying again later")
	end, _ := m.progress.Copied()
	m.failure, m.furthest, m.failures = err, max(m.furthest, end), m.failures+1
	m.pause = min(1<<min(m.failures-1, 10), maxMovePause)
	a.abortMove(c, m)
}

// abortMove ends an attempt that is not committed, and lets the replica go on where it was.
func (a *Actor) abortMove(c *kit.Context, m *move) {
	if m.phase != waiting && m.phase != recording {
		a.endAttempt(c, m)
		a.resume(c, m.name)
	}
}

func (a *Actor) endAttempt(c *kit.Context, m *move) {
	m.become(waiting)
	m.progress = new(mover.Progress)
	if w := a.leftovers.workers[m.name]; w != nil && w.move == m {
		w.move = nil
		c.Stop(w.child)
	}
	c.Guard(func() { m.replica.HoldCheckpoints(false) })
}

// forgetMove ends the move of a replica whose handle has left the table.
func (a *Actor) forgetMove(c *kit.Context, replica *partition.Replica) {
	if m := a.planner.byName[replica.Name()]; m != nil && m.replica == replica {
		delete(a.planner.byName, m.name)
		a.endAttempt(c, m)
	}
}
