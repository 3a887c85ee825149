package metadata

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// groupName is the name of the metadata log's group.
const groupName = "meta"

// CoreName is the name of the metadata log's Raft core, which is a child of the Raft host.
const CoreName = "group-" + groupName

// logPhase is how far this actor has got with starting the local replica of the metadata log.
//
//	phase          event                                               next
//	undecided      the node has data, bootstraps, or has joined        awaitingPeers
//	awaitingPeers  enough peers have responded, or the wait is over    opening: raftactor.Start is sent
//	opening        the host says that it runs the group                running
type logPhase uint8

const (
	undecided logPhase = iota
	awaitingPeers
	opening
	running
)

// logState is what the parts of the actor get to know of the metadata log. They get a copy with each call.
type logState struct {
	phase logPhase
	image *image.Image // the one that the subscribers were last told of
}

// started reports whether the node has a replica of the metadata log, which may still wait for the peers.
func (l logState) started() bool { return l.phase != undecided }

// onStarted starts the metadata log, or finds it running, unless the data directory is empty and there may
// be other nodes.
func (a *Actor) onStarted(c *kit.Context) {
	c.Every(time.Second, pollPeers{})
	if !a.links.clustered() {
		if err := guarded(c, a.data.bootstrapAlone); err != nil {
			c.Parent().Tell(Removed{Err: err})
			return
		}
	}
	if !a.links.clustered() || a.statuses.own(a.image).state != link.Fresh {
		a.startLog(c)
	} else if a.statuses.listening {
		c.After(peerWait, listenExpired{})
	}
	if a.links.clustered() {
		a.statuses.broadcast(c, a.image)
		a.options.Raft.Tell(raftactor.Subscribe{Who: c.Self()})
		a.addresses.sync(c, a.logState)
	}
	if a.search.joins() {
		a.search.discover(c, a.logState)
	}
	a.publishWaitReason(c)
}

// startLog starts the replica of the metadata log, once this node has heard from its peers.
func (a *Actor) startLog(c *kit.Context) {
	a.phase = awaitingPeers
	a.addresses.sync(c, a.logState)
	a.search.schedule(c, a.logState)
	if a.maybeOpenLog(c, false); a.phase == awaitingPeers && !a.data.requiresPeers() {
		c.After(a.data.peerTimeout(), peerWaitExpired{})
	}
}

// maybeOpenLog starts the replica of the metadata log if enough peers have responded, or the wait is over.
func (a *Actor) maybeOpenLog(c *kit.Context, waitIsOver bool) {
	if a.phase != awaitingPeers || !waitIsOver && !a.statuses.peersChecked(a.image) {
		return
	}
	a.phase = opening
	a.data.adopt(c)
	a.startGroup(c)
	a.members.sync(a.logState)
	a.voterPoll.start(c)
}

// startGroup asks the host to run the metadata log. The log and its machine outlive this actor, so they
// address it by name, which also reaches its next incarnation.
func (a *Actor) startGroup(c *kit.Context) {
	self := c.Parent().Child(c.Self().Name())
	machine := MachineConfig{
		FS:      a.options.FS,
		Dir:     a.options.Dir,
		Planner: a.planner,
		Current: a.options.Current,
		Owner:   self,
		Log:     a.options.Log,
	}
	voters, preferred := a.data.voters(), uint64(0)
	if len(voters) > 1 {
		preferred = slices.Min(voters)
	}
	a.options.Raft.Tell(raftactor.Start{
		Spec: raftactor.Spec{
			Group:     image.MetadataGroup,
			Name:      groupName,
			Replica:   a.data.replica(),
			Voters:    voters,
			Preferred: preferred,
			Prompt:    true, // brokers serve the partitions that they know
			Open: func(state []byte, _ bool) (applier.Machine, error) {
				return OpenMachine(machine, state)
			},
			Events: self,
		},
		ReplyTo: c.Self(),
	})
}

// startAgain is the timer message that repeats a raftactor.Start whose receiver has ended.
type startAgain struct{}

// onGroupStarted requests the status of a group that was running before this actor started. The group
// reports its leader, having caught up, and going offline only once, and may have done so while there was
// no actor.
func (a *Actor) onGroupStarted(c *kit.Context, m raftactor.Started) {
	if a.status = m.Status; m.Err == nil || m.Status != nil {
		a.phase = running
	} else if kit.IsGone(m.Err) {
		c.After(time.Second, startAgain{})
		return
	}
	if a.status != nil && (a.status.Events().Offline != nil || a.options.Current.offline.Load()) {
		a.publishOffline(c, a.status.Events().Offline)
	}
	if errors.Is(m.Err, raftactor.ErrExists) {
		a.options.Raft.Tell(raftactor.Describe{ReplyTo: c.Self()})
	} else if m.Err != nil {
		c.Log().Error().Err(m.Err).Msg("cannot start the metadata log")
	}
}

func (a *Actor) onDescribed(c *kit.Context, m raftactor.Described) {
	for _, status := range m.Groups {
		if status.Group != image.MetadataGroup {
			continue
		}
		if status.State == raftactor.GivenUp {
			a.onOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
		}
		if status.CaughtUp {
			a.onCaughtUp(c)
		}
		if !a.informed {
			a.lead(c, group.LeaderChanged{Leader: status.Leader, Term: status.Term, Ready: status.Ready})
		}
	}
}

// onOffline tells the parent that the metadata log is offline, so no metadata can change here.
func (a *Actor) onOffline(c *kit.Context, m raftactor.Offline) {
	a.leader.Ready = false
	a.publishOffline(c, &m)
}

// publishOffline tells the parent that the replica is offline, or for nil that it is online.
func (a *Actor) publishOffline(c *kit.Context, offline *raftactor.Offline) {
	if offline != nil {
		c.Guard(func() { a.options.Current.offline.Store(true) })
		c.Parent().Tell(*offline)
		return
	}
	c.Parent().Tell(raftactor.Online{Group: image.MetadataGroup})
	c.Guard(func() { a.options.Current.offline.Store(false) })
}

func (a *Actor) onLeaderChanged(c *kit.Context, m group.LeaderChanged) {
	a.informed = true
	a.lead(c, m)
}

// lead records the leader of the metadata log.
func (a *Actor) lead(c *kit.Context, m group.LeaderChanged) {
	if m.Term > a.leader.Term && a.proposals.open.Len() > 0 {
		c.After(deposedWait, deposed{m.Term})
	}
	if wanted := a.members.wanted; len(wanted.Voters) > 0 && a.status != nil && a.status.Lacks(wanted) {
		a.core.Tell(wanted) // The group has restarted before it got this.
	}
	a.leader = m
	leader := NoController
	if m.Leader != 0 {
		leader = image.ReplicaID(m.Leader).Broker()
	}
	c.Guard(func() { a.options.Current.controller.Store(leader) })
	a.subscribers.tellReconciler(ControllerChanged{})
	if leader == NoController && a.links.clustered() {
		c.After(reregisterAfter, checkRegistration{})
	}
	if a.leader.Ready {
		a.members.ledTerm = m.Term
		a.members.sync(a.logState)
		a.catchUp(c)
	}
	a.search.schedule(c, a.logState)
	a.watchTokens(c)
	a.voterPoll.reset(c)
	a.flush(c)
	a.join(c)
	a.publishWaitReason(c)
}

// catchUp tells the subscribers, once, that the image has caught up with the log.
func (a *Actor) catchUp(c *kit.Context) {
	if a.options.Current.CaughtUp() {
		return
	}
	c.Guard(a.options.Current.noteCaughtUp) // The group does not tell a rebuilt actor.
	if a.search.refuseOwnCluster(c, a.logState) {
		return // the broker must not begin to serve
	}
	a.subscribers.tell(ImageChanged{Image: a.image, CaughtUp: true})
}

// onCaughtUp is called once this replica has applied everything that was committed when it started.
func (a *Actor) onCaughtUp(c *kit.Context) {
	a.voterPoll.ask(c)
	a.catchUp(c)
	c.Guard(a.options.Current.Addresses.Forget)
	a.addresses.sync(c, a.logState)
	a.join(c)
}
