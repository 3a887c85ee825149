package metadata

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/datadir"
)

// groupName is the name of the metadata log's group.
const groupName = "meta"

// CoreName is the name of the metadata log's Raft core, which is a child of the Raft host.
const CoreName = "group-" + groupName

// rejoinBackoff paces the retries of a failed bootstrap or registration.
var rejoinBackoff = backoff.Policy{Min: 50 * time.Millisecond, Max: time.Second}

// membership is this broker's progress in registering with the cluster.
//
//	state          condition                       action
//	waiting        its directory is empty          see bootstrap
//	joining        a peer knows a cluster          sends RegisterBroker through it, then starts the log
//	bootstrapping  leads, the cluster has no id    proposes FormCluster
//	registering    the cluster has an id           proposes RegisterBroker
//	joined         registered since the actor started
type membership struct {
	endpoints []image.Endpoint // where clients reach this broker now
	proposed  []image.Endpoint // the endpoints in the pending or last registration
	underWay  bool             // a FormCluster or RegisterBroker is pending
	joined    bool
	pause     time.Duration
	why       string // why the controller does not admit this broker yet, or ""
}

// onStarted starts the metadata log, or finds it running, unless the data directory is empty and there may
// be other nodes.
func (a *Actor) onStarted(c *kit.Context) {
	a.timers.Start(c, resync.Period)
	a.core = a.options.Raft.Child(CoreName)
	alone := !a.clustered()
	if alone {
		if err := guarded(c, a.bootstrapAlone); err != nil {
			c.Parent().Tell(Removed{Err: err})
			return
		}
	}
	if alone || a.bootstrapStatus().state != link.Fresh {
		a.startLog(c)
	} else if a.bootstrap.listening {
		a.timers.After(c, peerWait, listenExpired{})
	}
	if a.clustered() {
		a.broadcastStatus(c)
		a.options.Raft.Tell(raftactor.Subscribe{Who: c.Self()})
		a.syncPeers(c)
	}
	if a.joins() {
		a.discover(c)
	}
	a.publishWaitReason(c)
}

// bootstrapAlone records a node without peers as the only initial voter, before it bootstraps its cluster.
// Otherwise a node that crashed now and was restarted with peers would consider itself new, and bootstrap a
// second cluster with them.
func (a *Actor) bootstrapAlone() error {
	identity := a.options.Identity
	if identity == nil || !identity.Fresh() {
		return nil
	}
	return identity.SetInitialVoters([]datadir.InitialVoter{{Node: a.options.NodeID, Directory: identity.ID()}})
}

// startLog starts the replica of the metadata log, once this node has heard from its peers.
func (a *Actor) startLog(c *kit.Context) {
	a.started = true
	a.syncPeers(c)
	a.scheduleDiscovery(c)
	if a.openLog(c); !a.opened && !a.requiresPeers() {
		a.timers.After(c, a.peerTimeout(), peerWaitExpired{})
	}
}

// onPeerWaitExpired starts the replica without the peers that have not responded.
func (a *Actor) onPeerWaitExpired(c *kit.Context) {
	a.peerWaitExpired = true
	a.openLog(c)
}

// openLog starts the replica of the metadata log if it is due and not running yet.
func (a *Actor) openLog(c *kit.Context) {
	if !a.started || a.opened || !a.peerWaitExpired && !a.peersChecked() {
		return
	}
	a.opened = true
	a.adopt(c)
	a.startGroup(c)
	a.syncMembers()
	a.startVoterPoll(c)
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
	voters, preferred := a.voters(), uint64(0)
	if len(voters) > 1 {
		preferred = slices.Min(voters)
	}
	a.options.Raft.Tell(raftactor.Start{
		Spec: raftactor.Spec{
			Group:     image.MetadataGroup,
			Name:      groupName,
			Replica:   a.replica(),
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

// replica returns the Raft id of this broker in the metadata log.
func (a *Actor) replica() uint64 {
	incarnation := uint32(1)
	if a.options.Identity != nil {
		incarnation = max(a.options.Identity.Incarnation(), 1)
	}
	return uint64(image.NewReplicaID(a.options.NodeID, incarnation))
}

// voters returns the Raft ids of the metadata log's initial voters, which is just this replica if it began
// alone. It returns nil if this broker joined an existing log.
func (a *Actor) voters() []uint64 {
	identity := a.options.Identity
	switch {
	case identity != nil && len(identity.InitialVoters()) > 0:
		var voters []uint64
		for _, node := range nodesOf(identity.InitialVoters()) {
			voters = append(voters, uint64(image.NewReplicaID(node, 1)))
		}
		return voters
	case identity != nil && identity.Incarnation() > 0:
		return nil
	}
	return []uint64{uint64(image.NewReplicaID(a.options.NodeID, 1))}
}

// onGroupStarted requests the status of a group that was running before this actor started. The group
// reports its leader, having caught up, and going offline only once, and may have done so while there was
// no actor.
func (a *Actor) onGroupStarted(c *kit.Context, m raftactor.Started) {
	a.observed.status, a.observed.started = m.Status, m.Err == nil || m.Status != nil
	switch {
	case m.Err == nil:
	case errors.Is(m.Err, raftactor.ErrExists):
		a.options.Raft.Tell(raftactor.Describe{ReplyTo: c.Self()})
	default:
		c.Log().Error().Err(m.Err).Msg("cannot start the metadata log")
	}
}

func (a *Actor) onDescribed(c *kit.Context, m raftactor.Described) {
	for _, status := range m.Groups {
		if status.Group == image.MetadataGroup {
			a.onStatus(c, status)
		}
	}
}

func (a *Actor) onStatus(c *kit.Context, status raftactor.GroupStatus) {
	if status.State == raftactor.GivenUp {
		a.onOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
	}
	if status.CaughtUp {
		a.catchUp(c)
	}
	if !a.informed {
		a.lead(c, status.Leader, status.Term, status.Ready)
	}
}

// onOffline tells the parent that the metadata log is offline, so no metadata can change here.
func (a *Actor) onOffline(c *kit.Context, m raftactor.Offline) {
	a.ready = false
	a.publishOffline(c, &m)
}

func (a *Actor) onLeaderChanged(c *kit.Context, m group.LeaderChanged) {
	a.informed = true
	a.lead(c, m.Leader, m.Term, m.Ready)
}

// lead records the leader of the metadata log; replica is 0 if there is no known one.
func (a *Actor) lead(c *kit.Context, replica, term uint64, ready bool) {
	a.ready = ready
	a.observed.leader, a.observed.term = replica, term
	leader := NoController
	if replica != 0 {
		leader = image.ReplicaID(replica).Broker()
	}
	c.Guard(func() { a.options.Current.controller.Store(leader) })
	a.tellReconciler(ControllerChanged{})
	if leader == NoController && a.clustered() {
		a.timers.After(c, reregisterAfter, checkRegistration{})
	}
	if a.ready {
		a.ledTerm = term
		a.syncMembers()
		a.catchUp(c)
	}
	a.scheduleDiscovery(c)
	a.watchTokens(c)
	a.resetVoterPoll(c)
	a.flush(c)
	a.join(c)
	a.publishWaitReason(c)
}

// reregisterAfter is how long a broker that knows no leader waits before it checks whether it still belongs
// to the cluster. It is longer than an election takes.
const reregisterAfter = 3 * time.Second

// onCheckRegistration registers the broker again if it still knows no leader. A running broker may never
// learn of its removal, because it can leave the metadata log before it sees the removal commit. For a
// broker that was not removed, registering again is harmless.
func (a *Actor) onCheckRegistration(c *kit.Context) {
	if a.options.Current.Controller() == NoController && a.membership.joined {
		a.membership.joined = false
		a.join(c)
	}
}

// catchUp tells the subscribers, once, that the image has caught up with the log.
func (a *Actor) catchUp(c *kit.Context) {
	if a.options.Current.CaughtUp() {
		return
	}
	c.Guard(a.options.Current.noteCaughtUp) // The group does not tell a rebuilt actor.
	if a.refuseOwnCluster(c) {
		return // the broker must not begin to serve
	}
	for _, subscriber := range a.subscribers {
		subscriber.Tell(ImageChanged{Image: a.image, CaughtUp: true})
	}
}

// onAnnounce registers the broker again under other addresses. A repetition changes nothing.
func (a *Actor) onAnnounce(c *kit.Context, m Announce) {
	if slices.Equal(m.Endpoints, a.membership.endpoints) {
		return
	}
	a.membership.endpoints, a.membership.joined = m.Endpoints, false
	a.join(c)
	a.advance(c)
}

func (a *Actor) onRejoin(c *kit.Context) {
	a.join(c)
	a.advance(c)
}

// join takes the next step to membership. It is called whenever something may have changed.
func (a *Actor) join(c *kit.Context) {
	s := &a.membership
	switch {
	case s.underWay || a.timers.IsPending(rejoin{}):
	case a.started && a.image.ClusterID() == "": // brokers register only with a cluster
		s.underWay = a.ready && a.form(c)
	case !a.started && !a.bootstrap.decide(a.reached()).join: // it may yet bootstrap a cluster
	case !s.joined && len(s.endpoints) > 0:
		s.proposed, s.underWay = s.endpoints, true
		s.underWay = a.proposeOwn(c, forRegistering, controller.RegisterBroker{
			ID:        a.options.NodeID,
			Directory: a.options.Directory,
			Endpoints: s.endpoints,
			Rack:      a.options.Rack,
			Raft:      a.options.RaftAddress,
			Empty:     !a.started,
			Features:  a.options.Supported,
		})
	}
}

// form proposes the first command of a cluster.
func (a *Actor) form(c *kit.Context) bool {
	id := a.options.ClusterID
	if id == "" {
		drawn, err := image.NewTopicID(a.options.Random) // cluster ids have the same form
		if err != nil {
			c.Log().Error().Err(err).Msg("cannot generate a cluster id")
			return false
		}
		id = drawn.String()
	}
	request := controller.FormCluster{ClusterID: id, Features: a.options.Features, First: a.options.First}
	if a.options.Identity != nil && len(a.options.Identity.InitialVoters()) > 1 {
		request.Founders = nodesOf(a.options.Identity.InitialVoters())
	}
	return a.proposeOwn(c, forBootstrap, request)
}

// onJoined continues after a step. A failed step is repeated after a pause: a change that timed out may still
// have been made, and a cluster that has been formed meanwhile is visible by then. Addresses that were
// announced while the broker was registering others are registered next.
func (a *Actor) onJoined(c *kit.Context, step purpose, event image.Event, err error) {
	s := &a.membership
	s.underWay, s.why = false, ""
	registered, is := event.(image.BrokerRegistered)
	if err == nil && is {
		err = a.recordIncarnation(c, registered.Broker)
	}
	refused, other := errors.AsType[*datadir.RefusedError](err)
	switch {
	case other:
		c.Parent().Tell(Removed{Err: refused})
	case errors.Is(err, errRegistration):
		c.Parent().Tell(Removed{Err: err})
	case err != nil:
		c.Log().Warn().Err(err).Msg("broker could not register with the cluster; retrying")
		s.pause = rejoinBackoff.Next(s.pause)
		if protocol.CodeOf(err) == protocol.BrokerNotAvailable {
			s.why = err.Error()
		}
		a.timers.After(c, s.pause, rejoin{})
	case step == forRegistering && slices.Equal(s.proposed, s.endpoints):
		s.joined, s.pause = true, 0
		c.Log().Info().Str("cluster", a.image.ClusterID()).Msg("broker registered")
		a.flush(c)
	default:
		a.join(c)
	}
}

// maybeRemoved tells the parent when the cluster has taken this broker out.
func (a *Actor) maybeRemoved(c *kit.Context) {
	if a.membership.joined && a.image.Broker(a.options.NodeID) == nil {
		a.membership.joined = false
		c.Parent().Tell(Removed{Err: errRemoved})
	}
}

// recordIncarnation stores the incarnation under which the cluster has registered this broker. A broker
// whose directory was empty then starts its replica of the metadata log. A directory that already has
// another incarnation belongs to a broker that was unregistered while it was down.
func (a *Actor) recordIncarnation(c *kit.Context, broker *image.Broker) error {
	if !a.clustered() || a.options.Identity == nil {
		return nil
	}
	err := guarded(c, func() error { return a.options.Identity.SetIncarnation(broker.Incarnation) })
	if err != nil {
		return err
	}
	if !a.started {
		a.startLog(c)
		a.broadcastStatus(c)
	}
	return nil
}
