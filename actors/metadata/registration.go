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
	"github.com/chronik-go/chronik/storage/datadir"
)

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

// onAnnounce registers the broker again under other addresses. A repetition changes nothing.
func (a *Actor) onAnnounce(c *kit.Context, m Announce) {
	if !slices.Equal(m.Endpoints, a.membership.endpoints) {
		a.membership.endpoints, a.membership.joined = m.Endpoints, false
		a.onRejoin(c)
	}
}

func (a *Actor) onRejoin(c *kit.Context) {
	a.join(c)
	a.advance(c)
}

// join takes the next step to membership. It is called whenever something may have changed.
func (a *Actor) join(c *kit.Context) {
	s := &a.membership
	switch {
	case s.underWay || a.nextJoin.IsSet():
	case a.started() && a.image.ClusterID() == "": // brokers register only with a cluster
		s.underWay = a.leader.Ready && a.form(c)
	case !a.started() && !a.statuses.decide(a.links.reached()).join: // it may yet bootstrap a cluster
	case !s.joined && len(s.endpoints) > 0:
		s.proposed, s.underWay = s.endpoints, true
		s.underWay = a.proposeOwn(c, forRegistering, controller.RegisterBroker{
			ID:        a.options.NodeID,
			Directory: a.options.Directory,
			Endpoints: s.endpoints,
			Rack:      a.options.Rack,
			Raft:      a.options.RaftAddress,
			Empty:     !a.started(),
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
	if voters := a.data.InitialVoters(); len(voters) > 1 {
		request.Founders = nodesOf(voters)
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
		a.nextJoin.Set(c, s.pause, rejoin{})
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
	if !a.links.clustered() {
		return nil
	}
	err := guarded(c, func() error { return a.data.SetIncarnation(broker.Incarnation) })
	if err == nil && !a.started() {
		a.startLog(c)
		a.statuses.broadcast(c, a.image)
	}
	return err
}
