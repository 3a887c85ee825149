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

// peerLinks is the published state of the links of this node.
type peerLinks struct {
	Peers // nil on a single node
	self  int32
}

// clustered reports whether there may be other nodes.
func (l peerLinks) clustered() bool { return l.Peers != nil }

// reached returns the peers whose links are up, ascending.
func (l peerLinks) reached() []int32 {
	return slices.DeleteFunc(l.Nodes(), func(node int32) bool { return node == l.self || !l.Alive(node) })
}

// statusExchange sends this node's bootstrap status to its peers, and collects theirs for bootstrap.
//
// Invariant: a status in peers has arrived since the last link.Up or link.Down of that peer.
type statusExchange struct {
	bootstrap
	links     peerLinks
	data      dataDirectory
	cluster   string          // see Options.ClusterID
	handshake *link.Self      // gets the status for new links; may be nil
	told      bootstrapStatus // the status last sent to the peers
	differing map[int32]bool  // peers that have other [[peers]] configured
	asked     int32           // the member that nextMember returned last
}

func newStatusExchange(options *Options, links peerLinks, data dataDirectory) statusExchange {
	return statusExchange{
		bootstrap: bootstrap{
			node: data.node, directory: data.id.String(), configured: options.Configured, before: data.Heard(),
			peers: make(map[int32]bootstrapStatus), met: make(map[int32]bool), members: make(map[int32]bool),
			joins: len(options.Join) > 0, listening: !data.hasPeers,
		},
		links: links, data: data, cluster: options.ClusterID, handshake: options.Self,
		differing: make(map[int32]bool),
	}
}

// own returns the current status of this node.
func (e *statusExchange) own(i *image.Image) bootstrapStatus {
	s := bootstrapStatus{
		state:         link.Member,
		directory:     e.directory,
		cluster:       cmp.Or(i.ClusterID(), e.cluster),
		initialVoters: e.data.InitialVoters(),
		configured:    e.configured,
		without:       e.without,
		hears:         e.links.clustered() && e.hears(e.links.reached()),
	}
	switch {
	case s.cluster != "":
	case len(s.initialVoters) > 0:
		s.state = link.Founded
	case e.data.Fresh():
		s.state, s.heard = link.Fresh, e.heard()
	}
	return s
}

// reachedMembers returns the reachable peers that have reported themselves as cluster members, ascending.
func (e *statusExchange) reachedMembers() []int32 {
	return slices.DeleteFunc(e.links.reached(), func(node int32) bool {
		return e.peers[node].state != link.Member
	})
}

// nextMember returns the reachable members in turn, since a removed node may still believe that it is one.
func (e *statusExchange) nextMember() (node int32, found bool) {
	members := e.reachedMembers()
	if len(members) == 0 {
		return 0, false
	}
	next, _ := slices.BinarySearch(members, e.asked+1)
	e.asked = members[next%len(members)]
	return e.asked, true
}

// broadcast sends this node's bootstrap status to all peers, if it has changed.
func (e *statusExchange) broadcast(c *kit.Context, i *image.Image) {
	now := e.own(i)
	same := now.state == e.told.state && now.cluster == e.told.cluster && now.hears == e.told.hears &&
		slices.Equal(now.heard, e.told.heard) && slices.Equal(now.without, e.told.without)
	if !e.links.clustered() || same {
		return
	}
	e.told = now
	if e.handshake != nil {
		hello := e.handshake.Hello()
		hello.State, hello.Cluster, hello.Founders = now.state, now.cluster, nil
		for _, voter := range now.initialVoters {
			hello.Founders = append(hello.Founders, link.InitialVoter(voter))
		}
		c.Guard(func() { e.handshake.Publish(hello) })
	}
	for _, node := range e.links.Nodes() {
		e.send(i, node, false)
	}
}

// send sends this node's bootstrap status to a peer, and with asking requests the peer's in return.
// The message is lost if the link is down, so both sides ask when a link comes up.
func (e *statusExchange) send(i *image.Image, node int32, asking bool) {
	now := e.own(i)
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
	if broker := i.Broker(node); broker != nil {
		message.Yours, message.YourIncarnation = image.TopicID(broker.Directory).String(), broker.Incarnation
	}
	for _, voter := range now.initialVoters {
		message.Founders = append(message.Founders, &metadatapb.Founder{
			Node: voter.Node, Directory: voter.Directory,
		})
	}
	body, err := metadatapb.EncodePeer(message)
	if err != nil {
		panic("BUG: " + err.Error()) // ids are plain text
	}
	e.links.Link(node).Tell(link.Notice{Service: link.ServiceMetadata, Body: body})
}

// remember stores the members of a cluster that this node has heard of, while it does not belong to one.
func (e *statusExchange) remember(c *kit.Context, log logState) {
	heard := e.heard()
	if log.started() || slices.Equal(e.data.Heard(), heard) {
		return
	}
	if err := guarded(c, func() error { return e.data.Hear(heard) }); err != nil {
		// They count for as long as this node runs.
		c.Log().Warn().Err(err).Msg("cannot store which nodes belong to the cluster")
	}
}

// checkPeerConfig logs, once, that this node and a peer are about to bootstrap with different [[peers]].
func (e *statusExchange) checkPeerConfig(c *kit.Context, i *image.Image, node int32, peer bootstrapStatus) {
	differ := e.own(i).state == link.Fresh && peer.state == link.Fresh && !e.joins && !peer.hears &&
		!slices.Equal(peer.configured, e.configured)
	if differ && !e.differing[node] {
		c.Log().Error().Int32("node", node).Ints32("here", e.configured).Ints32("there", peer.configured).
			Msg("nodes have different [[peers]]; give all nodes the same")
	}
	e.differing[node] = differ
}

// Only a node with peers has links, so only such a node gets the messages of the following handlers.

// onUp asks a peer for its state: the last report may be out of date.
func (a *Actor) onUp(c *kit.Context, m link.Up) {
	delete(a.statuses.peers, m.Node)
	a.statuses.met[m.Node] = true
	a.statuses.send(a.image, m.Node, true)
	a.statuses.broadcast(c, a.image)
	a.flush(c)
	a.voterPoll.reset(c)
}

// onDown drops the status of a peer and decides again, since that peer may have been the reason for waiting.
func (a *Actor) onDown(c *kit.Context, m link.Down) {
	delete(a.statuses.peers, m.Node)
	a.statuses.broadcast(c, a.image)
	a.advance(c)
	a.search.schedule(c, a.logState)
}

// onGreeted records a cluster member from its handshake, even if the link is not up yet or is refused. A
// member that does not know this node yet may later restart with another configuration, and without its
// disk.
func (a *Actor) onGreeted(c *kit.Context, hello link.Hello) {
	if a.started() || hello.Cluster == "" {
		return
	}
	a.statuses.members[hello.Node] = true
	a.statuses.remember(c, a.logState)
	a.statuses.broadcast(c, a.image)
	a.publishWaitReason(c)
}

func (a *Actor) onNoticed(c *kit.Context, m link.Noticed) {
	message := &metadatapb.Standing{}
	if err := metadatapb.DecodePeer(m.Body, message); err != nil {
		c.Log().Warn().Err(err).Int32("node", m.From).Msg("cannot decode a message from another node")
		return
	}
	if err := a.data.checkReplaced(message.GetYours(), message.GetYourIncarnation()); err != nil {
		c.Parent().Tell(Removed{Err: err})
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
	a.statuses.recordStatus(m.From, told)
	a.maybeOpenLog(c, false)
	a.statuses.remember(c, a.logState)
	if message.GetAsking() {
		a.statuses.send(a.image, m.From, false)
	}
	a.statuses.broadcast(c, a.image)
	a.statuses.checkPeerConfig(c, a.image, m.From, told)
	a.advance(c)
	a.flush(c)
}

// advance takes the next bootstrap step of a node with an empty directory, if there is one. While a
// registration with an existing cluster is pending, the node bootstraps no other.
func (a *Actor) advance(c *kit.Context) {
	defer a.publishWaitReason(c)
	if a.started() || !a.links.clustered() || a.membership.underWay {
		return
	}
	switch next := a.statuses.decide(a.links.reached()); {
	case next.voters != nil:
		if err := guarded(c, func() error { return a.data.SetInitialVoters(next.voters) }); err != nil {
			c.Log().Error().Err(err).Msg("cannot bootstrap the cluster")
			return
		}
		c.Log().Info().Ints32("nodes", nodesOf(next.voters)).Msg("bootstrapping a cluster")
		a.startLog(c)
		a.statuses.broadcast(c, a.image)
	case next.join:
		a.join(c)
	}
}

func (a *Actor) onListenExpired(c *kit.Context) {
	a.statuses.listening = false
	a.advance(c)
}

// onBootstrap handles an operator's request to bootstrap the cluster without some nodes.
func (a *Actor) onBootstrap(c *kit.Context, m Bootstrap) {
	err := errClusterKnown
	if a.links.clustered() && !a.started() {
		err = a.statuses.exclude(m.Without, a.links.reached())
	}
	m.ReplyTo.Tell(BootstrapAccepted{Token: m.Token, Err: err})
	if err == nil {
		c.Log().Info().Ints32("without", a.statuses.without).
			Msg("told to bootstrap a cluster without some of the nodes")
		a.statuses.broadcast(c, a.image)
		a.advance(c)
	}
}

// pollPeers is the timer message for onPollPeers.
type pollPeers struct{}

// onPollPeers repeats the statuses that a link may have dropped, and ends the overdue waits for other nodes.
func (a *Actor) onPollPeers(c *kit.Context) {
	if a.links.clustered() {
		for _, node := range a.links.reached() {
			if a.statuses.peers[node].state != link.Member { // Any other state is about to change.
				a.statuses.send(a.image, node, true)
			}
		}
	}
	a.versionCalls.expire()
}
