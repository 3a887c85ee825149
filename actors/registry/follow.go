package registry

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// follower is what the actor knows about one log of the topic. It is replaced when the Raft group changes.
type follower struct {
	*replay
	group       wal.GroupID
	published   *replay         // the replay that the store's snapshot has come from
	start, end  protocol.Offset // the highest log start offset and last stable offset of any response
	emptied     bool            // See responseHeader.Emptied.
	readErr     error           // why the log cannot be read further
	failedReads int             // since the last successful one

	readDue, recordDue             bool
	reading, confirming, recording bool // whether such a call is in flight
}

func newFollower(group wal.GroupID, cacheBytes int64) follower {
	f := follower{replay: newReplay(cacheBytes), group: group, readDue: true, recordDue: true}
	f.caughtUp = group == 0
	return f
}

func (f *follower) position() Position { return Position{f.group, f.next} }

// learn takes the bounds of the log from a response.
func (f *follower) learn(r response) {
	f.start, f.end, f.emptied = max(f.start, r.Start), max(f.end, r.End), f.emptied || r.Emptied
	f.readDue = f.readDue || f.next < f.end
}

// startOver forgets what the actor has read, and its calls.
func (a *Actor) startOver() {
	a.log = newFollower(a.partition.Group, a.options.CacheBytes)
	clear(a.calls)
	a.gaps.storing = false
	for _, one := range a.syncs {
		one.confirmed = false
	}
}

// discardState starts over after the log has lost records. The snapshot goes too, since it has schemas that
// the log lacks.
func (a *Actor) discardState() {
	a.startOver()
	a.options.Store.state.Store(new(state))
	for _, one := range a.appends {
		one.fail(errLogChanged)
	}
}

func (a *Actor) onPoll(c *kit.Context) {
	a.log.readDue, a.log.recordDue = true, true
	a.watchReplica(c)
}

// watchReplica asks the local replica, if there is one, to report its next record.
func (a *Actor) watchReplica(c *kit.Context) {
	if replica := a.options.replica(a.log.group); replica != nil {
		replica.Await(partition.Wait{Offset: a.log.next, Stable: true, ReplyTo: c.Self()})
	}
}

func (a *Actor) maybeRead(c *kit.Context) {
	if a.topic == nil || a.log.reading || !a.log.readDue {
		return
	}
	a.log.reading, a.log.readDue = true, false
	node := a.source()
	a.call(c, node, requestHeader{opRead, a.log.position()}, nil, func(c *kit.Context, r response) {
		a.log.reading = false
		a.onRead(c, node, r)
	})
}

// source returns the node to read from. Any replica will do, since replicas expose only committed records.
func (a *Actor) source() int32 {
	replicas, local := a.partition.Replicas, a.options.replica(a.log.group)
	switch {
	case a.log.failedReads > 0:
		return replicas[a.log.failedReads%len(replicas)].Broker()
	case a.log.next < a.log.firstEnd:
		return a.log.firstNode
	case local != nil && local.View().LastStable() >= a.log.end:
		return a.options.Node
	}
	return a.leader()
}

func (a *Actor) onRead(c *kit.Context, node int32, r response) {
	log, before := &a.log, a.log.next
	if r.err == nil {
		a.decideAppends(r)
		log.end = max(log.end, r.End)
		if !log.admit(node, r) {
			log.replay, log.readDue = newReplay(a.options.CacheBytes), true
			return
		}
		r.err = log.apply(r)
		r.Refused = r.err != nil
	}
	if r.err != nil {
		a.onReadFailed(c, r)
		return
	}
	log.learn(r)
	log.failedReads, log.readErr = 0, nil
	// A new replay never publishes an older state than its predecessor has.
	if old := a.options.Store.state.Load().Position; old.Group == log.group {
		log.learn(response{responseHeader: responseHeader{End: old.Next}})
	}
	log.caughtUp = log.caughtUp || log.next >= log.end
	if log.next > before {
		a.watchReplica(c)
	} else if log.next < log.end {
		a.pause(c, ErrLoading)
	}
}

// onReadFailed tries the other replicas. After that, only waiting requests or the next poll cause a read.
func (a *Actor) onReadFailed(c *kit.Context, r response) {
	a.log.failedReads++
	triedAll := a.log.failedReads > len(a.partition.Replicas)
	if r.Refused && triedAll {
		a.log.readErr = r.err
	}
	a.log.readDue = !triedAll || a.log.readErr == nil && len(a.syncs)+len(a.appends) > 0
	a.pause(c, r.err)
}

// publish gives the store the current catalog and problem. While the same log is read again, the store keeps
// its snapshot, so lookups go on.
func (a *Actor) publish(c *kit.Context) {
	log, old := &a.log, a.options.Store.state.Load()
	now := state{Snapshot: old.Snapshot, problem: a.findProblem()}
	switch {
	case log.caughtUp && (log.published != log.replay || old.Position != log.position() ||
		old.Catalog == nil || old.Catalog.IDFloor() != a.gaps.floor):
		now.Snapshot, log.published = Snapshot{log.builder.Snapshot(), log.position()}, log.replay
	case old.Position.Group != log.group:
		now.Snapshot = Snapshot{}
	case !log.caughtUp && !now.problem.exists():
		now.problem = old.problem
	}
	if now == *old {
		return
	}
	c.Guard(func() { a.options.Store.state.Store(&now) })
	switch {
	case now.problem == old.problem:
	case now.problem.exists():
		c.Log().Error().Str("reason", now.problem.reason).Msg("schema registry refuses writes")
	default:
		c.Log().Info().Msg("schema registry accepts writes again")
	}
}
