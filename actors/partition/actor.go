package partition

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Actor is the actor of one replica. See the package comment for its card.
type Actor struct {
	replica *Replica
	options *Options
	waiters waiters
	known   group.LeaderChanged // the last leader change that the group reported
	keepLog bool                // the log is kept when the replica is deleted
}

// Spec returns how to spawn the actor of a replica.
func Spec(replica *Replica, options *Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return &Actor{replica: replica, options: options} },
		Log: &options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Wait:
		a.onWait(m)
	case Unwait:
		a.onUnwait(m)
	case advanced:
		a.onAdvanced()
	case raftactor.Started:
		a.onGroupStarted(c, m)
	case raftactor.Described:
		a.onDescribed(c, m)
	case group.LeaderChanged:
		a.onLeaderChanged(c, m)
	case group.MembersChanged:
		a.onMembersChanged(c, m)
	case SetMembers:
		a.onSetMembers(m)
	case raftactor.Offline:
		a.onOffline(c, m)
	case Delete:
		a.onDelete(c, m)
	case raftactor.Stopped:
		a.onGroupStopped(c, m)
	case kit.Stopping:
		a.waiters.wakeAll()
	}
}

// onStarted starts the replica's Raft group. If this actor was restarted, the group is running already.
func (a *Actor) onStarted(c *kit.Context) {
	replica, options := a.replica, a.options
	a.options.Raft.Tell(raftactor.Start{
		Spec: raftactor.Spec{
			Group: replica.Group, Name: replica.Name(), Replica: replica.ID,
			Voters: replica.Voters, Preferred: replica.Preferred,
			Former: replica.Former, Term: replica.FirstTerm, Refuses: options.refuses,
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

// onGroupStarted sends a newly started group the target membership that arrived before it ran. If the group
// was running before this actor, it requests the leader and membership, whose events it may have missed.
func (a *Actor) onGroupStarted(c *kit.Context, m raftactor.Started) {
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

// onDescribed applies the group's described status. It ignores the described leader if a LeaderChanged has
// arrived since this actor started, because the description may be older.
func (a *Actor) onDescribed(c *kit.Context, m raftactor.Described) {
	for _, status := range m.Groups {
		switch {
		case status.Group != a.replica.Group:
		case status.State == raftactor.GivenUp:
			a.onOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
		case a.known == (group.LeaderChanged{}):
			a.onLeaderChanged(c, group.LeaderChanged{
				Group: status.Group, Leader: status.Leader, Term: status.Term, Ready: status.Ready,
			})
		}
	}
}

func (a *Actor) onWait(m Wait) {
	moved := m.Known != nil && a.replica.Leadership().movedFrom(m.Known)
	if moved || !a.waiters.add(m) {
		m.ReplyTo.Tell(m.woken())
		return
	}
	a.replica.watched.Store(true)
	a.onAdvanced() // the high watermark may have passed before watched was set
}

func (a *Actor) onUnwait(m Unwait) {
	a.waiters.remove(m)
	a.unwatch()
}

func (a *Actor) onAdvanced() {
	if view := a.replica.View(); view != nil {
		a.waiters.passed(view.End(), view.LastStable())
	}
	a.unwatch()
}

// unwatch saves the machine a message per append while there are no waiters.
func (a *Actor) unwatch() {
	if a.waiters.empty() {
		a.replica.watched.Store(false)
	}
}

// onSetMembers records the target membership of the group and passes them on.
func (a *Actor) onSetMembers(m SetMembers) {
	a.replica.want.Store(&m.Want)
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
	if m.Leader == a.replica.ID && a.known.Leader != m.Leader {
		a.tellMembers()
	}
	a.known = m
	a.publish(c)
}

func (a *Actor) onMembersChanged(c *kit.Context, m group.MembersChanged) {
	a.replica.members.Store(&m)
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
	a.replica.leadership.Store(next)
	if next.movedFrom(before) {
		a.waiters.wakeAll()
		a.unwatch()
	}
	c.Parent().Tell(Led{Replica: a.replica})
	return true
}

// onOffline marks the replica as offline. The node keeps serving its other partitions.
func (a *Actor) onOffline(c *kit.Context, m raftactor.Offline) {
	c.Log().Error().Err(m.Err).Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
		Msg("replica is offline until the node restarts")
	a.replica.offline.Store(true)
	a.clearLeader(c)
}

// onDelete stops the Raft group and removes it from the WAL, unless another replica adopts its log. The
// state machine is closed by the time raftactor.Stopped arrives.
func (a *Actor) onDelete(c *kit.Context, m Delete) {
	a.keepLog = m.Yield
	a.clearLeader(c)
	a.options.Raft.Tell(raftactor.Stop{Group: a.replica.Group, Remove: !m.Yield, ReplyTo: c.Self()})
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
	if err == nil && !a.keepLog {
		err = a.replica.removeLog(a.options.FS)
	}
	c.Parent().Tell(Deleted{Replica: a.replica, Err: err})
	c.Stop(c.Self())
}
