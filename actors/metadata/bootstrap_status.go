package metadata

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Peers is the actor's view of the links to other nodes. *link.Peers implements it.
type Peers interface {
	Alive(node int32) bool
	Hello(node int32) (link.Hello, bool)
	Link(node int32) kit.Address
	Nodes() []int32
}

// Identity is the durable record in a data directory of how its node bootstrapped or joined a cluster.
// *datadir.Dir implements it.
type Identity interface {
	ID() string
	ClusterID() string
	Fresh() bool
	InitialVoters() []datadir.InitialVoter
	SetInitialVoters(initialVoters []datadir.InitialVoter) error
	Incarnation() uint32
	SetIncarnation(incarnation uint32) error
	Heard() []int32
	Hear(nodes []int32) error
}

// clustered reports whether there may be other nodes.
func (a *Actor) clustered() bool { return a.options.Peers != nil }

// bootstrapStatus returns the current status of this node.
func (a *Actor) bootstrapStatus() bootstrapStatus {
	s := bootstrapStatus{
		directory:  image.TopicID(a.options.Directory).String(),
		cluster:    a.image.ClusterID(),
		configured: a.options.Configured,
		without:    a.bootstrap.without,
		hears:      a.clustered() && a.bootstrap.hears(a.reached()),
	}
	s.cluster = cmp.Or(s.cluster, a.options.ClusterID)
	identity := a.options.Identity
	if identity != nil {
		s.initialVoters = identity.InitialVoters()
	}
	switch {
	case s.cluster != "":
		s.state = link.Member
	case len(s.initialVoters) > 0:
		s.state = link.Founded
	case identity != nil && identity.Fresh():
		s.state, s.heard = link.Fresh, a.bootstrap.heard()
	default:
		s.state = link.Member
	}
	return s
}

// reached returns the peers whose links are up, ascending.
func (a *Actor) reached() []int32 {
	return slices.DeleteFunc(a.options.Peers.Nodes(), func(node int32) bool {
		return node == a.options.NodeID || !a.options.Peers.Alive(node)
	})
}

// broadcastStatus sends this node's bootstrap status to all peers, if it has changed.
func (a *Actor) broadcastStatus(c *kit.Context) {
	now := a.bootstrapStatus()
	same := now.state == a.told.state && now.cluster == a.told.cluster && now.hears == a.told.hears &&
		slices.Equal(now.heard, a.told.heard) && slices.Equal(now.without, a.told.without)
	if !a.clustered() || same {
		return
	}
	a.told = now
	if a.options.Self != nil {
		hello := a.options.Self.Hello()
		hello.State, hello.Cluster, hello.Founders = now.state, now.cluster, nil
		for _, voter := range now.initialVoters {
			hello.Founders = append(hello.Founders, link.InitialVoter(voter))
		}
		c.Guard(func() { a.options.Self.Publish(hello) })
	}
	for _, node := range a.options.Peers.Nodes() {
		a.sendStatus(node, false)
	}
}

// sendStatus sends this node's bootstrap status to a peer, and with asking requests the peer's in return.
// The message is lost if the link is down, so both sides ask when a link comes up.
func (a *Actor) sendStatus(node int32, asking bool) {
	now := a.bootstrapStatus()
	message := &metadatapb.Standing{
		State:      metadatapb.State(now.state), // the numbers are the same
		Directory:  now.directory,
		ClusterId:  now.cluster,
		Configured: now.configured,
		Asking:     asking,
		Hears:      now.hears,
		Without:    now.without,
		Heard:      now.heard,
	}
	message.Yours, message.YourIncarnation = a.known(node)
	for _, voter := range now.initialVoters {
		message.Founders = append(message.Founders, &metadatapb.Founder{
			Node: voter.Node, Directory: voter.Directory,
		})
	}
	body, err := metadatapb.EncodePeer(message)
	if err != nil {
		panic("BUG: " + err.Error()) // ids are plain text
	}
	a.options.Peers.Link(node).Tell(link.Notice{Service: link.ServiceMetadata, Body: body})
}

// onUp asks a peer for its state: the last report may be out of date.
func (a *Actor) onUp(c *kit.Context, m link.Up) {
	a.links.Note(m.Node, true)
	if !a.clustered() {
		return
	}
	delete(a.bootstrap.peers, m.Node)
	a.bootstrap.met[m.Node] = true
	a.sendStatus(m.Node, true)
	a.broadcastStatus(c)
	a.flush(c)
	a.resetVoterPoll(c)
}

// onDown drops the status of a peer and decides again, since that peer may have been the reason for
// waiting.
func (a *Actor) onDown(c *kit.Context, m link.Down) {
	a.links.Note(m.Node, false)
	if !a.clustered() {
		return
	}
	delete(a.bootstrap.peers, m.Node)
	a.broadcastStatus(c)
	a.advance(c)
	a.scheduleDiscovery(c)
}

// onGreeted records a cluster member from its handshake, even if the link is not up yet or is refused. A
// member that does not know this node yet may later restart with another configuration, and without its
// disk.
func (a *Actor) onGreeted(c *kit.Context, hello link.Hello) {
	if !a.clustered() || a.started || hello.Cluster == "" {
		return
	}
	a.bootstrap.members[hello.Node] = true
	a.remember(c)
	a.broadcastStatus(c)
	a.publishWaitReason(c)
}

func (a *Actor) onNoticed(c *kit.Context, m link.Noticed) {
	message := &metadatapb.Standing{}
	if err := metadatapb.DecodePeer(m.Body, message); err != nil {
		c.Log().Warn().Err(err).Int32("node", m.From).Msg("cannot decode a message from another node")
		return
	}
	if !a.clustered() || a.replaced(c, message.GetYours(), message.GetYourIncarnation()) {
		return
	}
	told := bootstrapStatus{
		state:      link.State(message.GetState()),
		directory:  message.GetDirectory(),
		cluster:    message.GetClusterId(),
		configured: message.GetConfigured(),
		without:    message.GetWithout(),
		hears:      message.GetHears(),
		heard:      message.GetHeard(),
	}
	for _, voter := range message.GetFounders() {
		told.initialVoters = append(told.initialVoters, datadir.InitialVoter{
			Node: voter.GetNode(), Directory: voter.GetDirectory(),
		})
	}
	a.bootstrap.recordStatus(m.From, told)
	a.openLog(c)
	a.remember(c)
	if message.GetAsking() {
		a.sendStatus(m.From, false)
	}
	a.broadcastStatus(c)
	a.checkPeerConfig(c, m.From, told)
	a.advance(c)
	a.flush(c)
}

// remember stores the members of a cluster that this node has heard of, while it does not belong to one.
func (a *Actor) remember(c *kit.Context) {
	identity, heard := a.options.Identity, a.bootstrap.heard()
	if a.started || identity == nil || slices.Equal(identity.Heard(), heard) {
		return
	}
	if err := guarded(c, func() error { return identity.Hear(heard) }); err != nil {
		// They count for as long as this node runs.
		c.Log().Warn().Err(err).Msg("cannot store which nodes belong to the cluster")
	}
}

// checkPeerConfig logs, once, that this node and a peer are about to bootstrap with different [[peers]].
func (a *Actor) checkPeerConfig(c *kit.Context, node int32, peer bootstrapStatus) {
	differ := a.bootstrapStatus().state == link.Fresh && peer.state == link.Fresh && !a.joins() && !peer.hears &&
		!slices.Equal(peer.configured, a.options.Configured)
	if differ && !a.differing[node] {
		c.Log().Error().Int32("node", node).Ints32("here", a.options.Configured).Ints32("there", peer.configured).
			Msg("nodes have different [[peers]]; give all nodes the same")
	}
	a.differing[node] = differ
}

// advance takes the next bootstrap step of a node with an empty directory, if there is one. While a
// registration with an existing cluster is pending, the node bootstraps no other.
func (a *Actor) advance(c *kit.Context) {
	defer a.publishWaitReason(c)
	if a.started || !a.clustered() || a.membership.underWay {
		return
	}
	switch next := a.bootstrap.decide(a.reached()); {
	case next.voters != nil:
		if err := guarded(c, func() error { return a.options.Identity.SetInitialVoters(next.voters) }); err != nil {
			c.Log().Error().Err(err).Msg("cannot bootstrap the cluster")
			return
		}
		c.Log().Info().Ints32("nodes", nodesOf(next.voters)).Msg("bootstrapping a cluster")
		a.startLog(c)
		a.broadcastStatus(c)
	case next.join:
		a.join(c)
	}
}

func (a *Actor) onListenExpired(c *kit.Context) {
	a.bootstrap.listening = false
	a.advance(c)
}

// onBootstrap handles an operator's request to bootstrap the cluster without some nodes.
func (a *Actor) onBootstrap(c *kit.Context, m Bootstrap) {
	err := errClusterKnown
	if a.clustered() && !a.started {
		err = a.bootstrap.exclude(m.Without, a.reached())
	}
	m.ReplyTo.Tell(BootstrapAccepted{Token: m.Token, Err: err})
	if err == nil {
		c.Log().Info().Ints32("without", a.bootstrap.without).
			Msg("told to bootstrap a cluster without some of the nodes")
		a.broadcastStatus(c)
		a.advance(c)
	}
}
