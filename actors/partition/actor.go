package partition

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Actor is the actor of one replica. See the package comment for its card.
type Actor struct {
	replica     *Replica
	options     *Options
	waiters     waiters
	known       group.LeaderChanged // the last leader change that the group reported
	pause       time.Duration       // before the last repetition of a request to the Raft host
	untruncated bool                // a truncation has failed
	deleting    bool
	keepLog     bool // the log is kept when the replica is deleted
}

// Spec returns how to spawn the actor of a replica.
func Spec(replica *Replica, options *Options) kit.Spec {
	return specOf(Actor{replica: replica, options: options})
}

// DeletionSpec returns how to spawn an actor that only deletes a replica. It does not start the Raft group,
// which an earlier actor may have removed already.
func DeletionSpec(replica *Replica, options *Options, m Delete) kit.Spec {
	return specOf(Actor{replica: replica, options: options, deleting: true, keepLog: m.Yield})
}

func specOf(initial Actor) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return new(initial) },
		Log:  &initial.options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Wait:
		a.onWait(c, m)
	case Unwait:
		a.onUnwait(c, m)
	case advanced:
		a.onAdvanced(c)
	case raftactor.Started:
		a.onGroupStarted(c, m)
	case raftactor.Described:
		a.onDescribed(c, m)
	case group.LeaderChanged:
		a.onLeaderChanged(c, m)
	case group.MembersChanged:
		a.onMembersChanged(c, m)
	case SetMembers:
		a.onSetMembers(c, m)
	case raftactor.Offline:
		a.onOffline(c, m)
	case raftactor.Online:
		a.setOffline(c, false)
	case retry:
		a.onStarted(c)
	case truncate:
		a.onTruncate(c)
	case Delete:
		a.onDelete(c, m)
	case raftactor.Stopped:
		a.onGroupStopped(c, m)
	}
}

// onStarted starts the replica's Raft group. If this actor was restarted, the group is running already.
func (a *Actor) onStarted(c *kit.Context) {
	if a.deleting {
		a.onDelete(c, Delete{Yield: a.keepLog})
		return
	}
	replica, options := a.replica, a.options
	c.Guard(func() {
		replica.stopped.Store(false)
		replica.holding.Store(false)
	})
	a.options.Raft.Tell(raftactor.Start{
		Spec: raftactor.Spec{
			Group: replica.Group, Name: replica.Name(), Replica: replica.ID, Storage: StorageOf(options.Shard),
			Voters: replica.Voters, Preferred: replica.Preferred,
			Former: replica.Former, Term: replica.FirstTerm, AnySource: true,
			DefersLoss: true, SkipsAfter: replica.skipsAfter, Adoptable: replica.adoptable,
			HasReaders: replica.hasReaders, IsTransient: func(data []byte) bool { return !isCommand(data) },
			Refuses: func(data []byte) bool { return replica.pinsTooMuch() || options.refuses(data) },
			Open: func(state []byte, rebuild bool) (applier.Machine, error) {
				return OpenMachine(replica, options, state, rebuild)
			},
			// The address is by name, so that events reach the current incarnation after this actor or its
			// manager restarts.
			Events: replica.Waiters,
		},
		ReplyTo: c.Self(),
	})
}

// onTruncate only logs an error, since the group asks again.
func (a *Actor) onTruncate(c *kit.Context) {
	if a.deleting {
		return
	}
	if err := a.options.maybeTruncate(a.replica); err != nil && !a.untruncated {
		a.untruncated = true
		c.Log().Error().Err(err).Msg("a partition stays offline until its log can be truncated")
	}
}

// onGroupStarted sends a newly started group the target membership that arrived before it ran. If the group
// was running before this actor, it requests the leader and membership, whose events it may have missed.
func (a *Actor) onGroupStarted(c *kit.Context, m raftactor.Started) {
	c.Guard(func() { a.replica.status.Store(m.Status) })
	if m.Status == nil {
		a.retryLater(c)
	} else if !a.deleting {
		a.setOffline(c, m.Status.Events().Offline != nil)
	}
	switch {
	case m.Err == nil:
		a.tellMembers()
	case errors.Is(m.Err, raftactor.ErrExists):
		a.options.Raft.Tell(raftactor.Describe{ReplyTo: c.Self()})
		a.replica.Core.Tell(group.TellMembers{})
	default:
		c.Log().Warn().Err(m.Err).Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
			Msg("cannot start replica")
	}
}

// retry is the timer message at which the actor asks the Raft host again to start or to stop the group.
type retry struct{}

func (a *Actor) retryLater(c *kit.Context) {
	a.pause = backoff.Policy{Min: time.Second, Max: 16 * time.Second}.Next(a.pause)
	c.After(a.pause, retry{})
}

// onDescribed applies the group's described status. It ignores the described leader if a LeaderChanged has
// arrived since this actor started, because the description may be older.
func (a *Actor) onDescribed(c *kit.Context, m raftactor.Described) {
	for _, status := range m.Groups {
		switch {
		case status.Group != a.replica.Group, a.deleting:
		case status.State == raftactor.GivenUp:
			a.onOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
		case a.known == (group.LeaderChanged{}):
			a.onLeaderChanged(c, group.LeaderChanged{
				Group: status.Group, Leader: status.Leader, Term: status.Term, Ready: status.Ready,
			})
		}
	}
}

func (a *Actor) onWait(c *kit.Context, m Wait) {
	a.replica.NoteReader()
	moved := m.Known != nil && a.replica.Leadership().movedFrom(m.Known)
	if moved || !a.waiters.add(m) {
		m.ReplyTo.Tell(m.woken())
		return
	}
	c.Guard(func() { a.replica.watched.Store(true) })
	a.onAdvanced(c) // the high watermark may have passed before watched was set
}

func (a *Actor) onUnwait(c *kit.Context, m Unwait) {
	a.waiters.remove(m)
	a.unwatch(c)
}

func (a *Actor) onAdvanced(c *kit.Context) {
	if view := a.replica.View(); view != nil {
		a.waiters.passed(view.End(), view.LastStable())
	}
	a.unwatch(c)
}

// unwatch saves the machine a message per append while there are no waiters.
func (a *Actor) unwatch(c *kit.Context) {
	if a.waiters.empty() {
		c.Guard(func() { a.replica.watched.Store(false) })
	}
}

// onSetMembers records the target membership of the group and passes them on.
func (a *Actor) onSetMembers(c *kit.Context, m SetMembers) {
	c.Guard(func() { a.replica.want.Store(&m.Want) })
	a.tellMembers()
}

func (a *Actor) tellMembers() {
	if want := a.replica.want.Load(); want != nil {
		a.replica.Core.Tell(*want)
	}
}

// onLeaderChanged publishes the new leader. A replica that has just become the leader gets the intended
// members again: the group may have been rebuilt since it got them.
func (a *Actor) onLeaderChanged(c *kit.Context, m group.LeaderChanged) {
	if m.Leader == a.replica.ID && a.known.Leader != m.Leader || a.replica.GroupLacksTarget() {
		a.tellMembers()
	}
	a.known = m
	a.publish(c)
}

func (a *Actor) onMembersChanged(c *kit.Context, m group.MembersChanged) {
	c.Guard(func() { a.replica.members.Store(&m) })
	if !a.publish(c) {
		// A change that clients do not see may still complete a reassignment.
		c.Parent().Tell(Led{Replica: a.replica})
	}
}

// publish stores the current leader and ISR in the Replica, tells the manager, and reports whether they
// have changed. A change of leader also wakes the waiting fetches, whose clients may have to go to another
// broker.
func (a *Actor) publish(c *kit.Context) bool {
	before := a.replica.Leadership()
	next := leadershipOf(a.known, a.replica.Members())
	if next.Equal(before) {
		return false
	}
	c.Guard(func() { a.replica.leadership.Store(next) })
	a.replica.changes.Changed()
	if next.movedFrom(before) {
		a.waiters.wakeAll()
		a.unwatch(c)
		if a.replica.IsCopying() {
			a.options.Mirrors.Tell(CopyLed{})
		}
	}
	c.Parent().Tell(Led{Replica: a.replica})
	return true
}

// onOffline marks the replica as offline. The node keeps serving its other partitions.
func (a *Actor) onOffline(c *kit.Context, m raftactor.Offline) {
	c.Log().Warn().Err(m.Err).Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
		Msg("replica is offline")
	a.setOffline(c, true)
	a.clearLeader(c)
}

func (a *Actor) setOffline(c *kit.Context, offline bool) {
	c.Guard(func() { a.replica.offline.Store(offline) })
}

// onDelete stops the Raft group and removes it from the WAL, unless another replica adopts its log. The
// state machine is closed by the time raftactor.Stopped arrives.
func (a *Actor) onDelete(c *kit.Context, m Delete) {
	a.deleting, a.keepLog = true, m.Yield
	a.clearLeader(c)
	a.options.Raft.Tell(raftactor.Stop{
		Group: a.replica.Group, Storage: StorageOf(a.options.Shard), Remove: !m.Yield, ReplyTo: c.Self(),
	})
}

// clearLeader publishes that this replica no longer knows a leader.
func (a *Actor) clearLeader(c *kit.Context) {
	a.known = group.LeaderChanged{Group: a.replica.Group, Term: uint64(a.replica.Leadership().Epoch)}
	a.publish(c)
}

// onGroupStopped removes the files. If power fails before that, the tombstone and the image are durable,
// and the next start finds the directory as a stray.
func (a *Actor) onGroupStopped(c *kit.Context, m raftactor.Stopped) {
	err := m.Err
	if kit.IsGone(err) { // The group may still run.
		a.retryLater(c)
		return
	}
	if errors.Is(err, raftactor.ErrDiskFailed) {
		err = nil // If the disk ever returns, the group and its files are strays.
	} else if err == nil && !a.keepLog {
		c.Guard(func() { err = a.replica.removeLog(a.options.FS) })
	}
	c.Guard(func() { a.replica.stopped.Store(m.Err == nil) })
	c.Parent().Tell(Deleted{Replica: a.replica, Err: err})
	c.Stop(c.Self())
}
