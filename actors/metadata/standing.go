package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Peers are the links to other nodes, as far as the actor needs them; *link.Peers implements it.
type Peers interface {
	Alive(node int32) bool
	Hello(node int32) (link.Hello, bool)
	Link(node int32) kit.Address
	Nodes() []int32
}

// Identity is the part of a data directory that says how its node came to a cluster; *datadir.Dir implements
// it.
type Identity interface {
	ID() string
	ClusterID() string
	Fresh() bool
	Founders() []datadir.Founder
	Found(founders []datadir.Founder) error
	Incarnation() uint32
	SetIncarnation(incarnation uint32) error
	Heard() []int32
	Hear(nodes []int32) error
}

// clustered tells whether there may be other nodes.
func (a *Actor) clustered() bool { return a.options.Peers != nil }

// standing returns how far this node has come.
func (a *Actor) standing() standing {
	s := standing{
		directory:  image.TopicID(a.options.Directory).String(),
		cluster:    a.image.ClusterID(),
		configured: a.options.Configured,
		without:    a.forming.without,
		hears:      a.clustered() && a.forming.hears(a.reached()),
	}
	if s.cluster == "" {
		s.cluster = a.options.ClusterID
	}
	identity := a.options.Identity
	if identity != nil {
		s.founders = identity.Founders()
	}
	switch {
	case s.cluster != "":
		s.state = link.Member
	case len(s.founders) > 0:
		s.state = link.Founded
	case identity != nil && identity.Fresh():
		s.state, s.heard = link.Fresh, a.forming.heard()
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

// proclaim tells the peers how far this node has come, if that has changed.
func (a *Actor) proclaim() {
	now := a.standing()
	same := now.state == a.told.state && now.cluster == a.told.cluster && now.hears == a.told.hears &&
		slices.Equal(now.heard, a.told.heard) && slices.Equal(now.without, a.told.without)
	if !a.clustered() || same {
		return
	}
	a.told = now
	if a.options.Self != nil {
		hello := a.options.Self.Hello()
		hello.State, hello.Cluster, hello.Founders = now.state, now.cluster, nil
		for _, founder := range now.founders {
			hello.Founders = append(hello.Founders, link.Founder(founder))
		}
		a.options.Self.Publish(hello)
	}
	for _, node := range a.options.Peers.Nodes() {
		a.tellStanding(node, false)
	}
}

// tellStanding tells a peer how far this node has come. It is lost if the link is down; when it comes up,
// both ask.
func (a *Actor) tellStanding(node int32, asking bool) {
	now := a.standing()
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
	for _, founder := range now.founders {
		message.Founders = append(message.Founders, &metadatapb.Founder{
			Node: founder.Node, Directory: founder.Directory,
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
	if !a.clustered() {
		return
	}
	delete(a.forming.peers, m.Node)
	a.forming.met[m.Node] = true
	a.tellStanding(m.Node, true)
	a.proclaim()
	a.flush(c)
	a.countVotes(c)
}

// onDown looks again: it was perhaps this peer that others were waited for.
func (a *Actor) onDown(c *kit.Context, m link.Down) {
	if !a.clustered() {
		return
	}
	delete(a.forming.peers, m.Node)
	a.proclaim()
	a.advance(c)
}

// onGreeted hears of a cluster before the link to the node is up that belongs to it, or though there will be
// none: a node that does not know this one yet may be started again with another configuration, and without
// its disk.
func (a *Actor) onGreeted(c *kit.Context, hello link.Hello) {
	if !a.clustered() || a.started || hello.Cluster == "" {
		return
	}
	a.forming.members[hello.Node] = true
	a.remember(c)
	a.proclaim()
	a.explain(c)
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
	told := standing{
		state:      link.State(message.GetState()),
		directory:  message.GetDirectory(),
		cluster:    message.GetClusterId(),
		configured: message.GetConfigured(),
		without:    message.GetWithout(),
		hears:      message.GetHears(),
		heard:      message.GetHeard(),
	}
	for _, founder := range message.GetFounders() {
		told.founders = append(told.founders, datadir.Founder{
			Node: founder.GetNode(), Directory: founder.GetDirectory(),
		})
	}
	a.forming.hear(m.From, told)
	a.openLog(c)
	a.remember(c)
	if message.GetAsking() {
		a.tellStanding(m.From, false)
	}
	a.proclaim()
	a.compare(c, m.From, told)
	a.advance(c)
	a.flush(c)
}

// remember stores the members of a cluster that this node has heard of, while it does not belong to one.
func (a *Actor) remember(c *kit.Context) {
	identity, heard := a.options.Identity, a.forming.heard()
	if a.started || identity == nil || slices.Equal(identity.Heard(), heard) {
		return
	}
	if err := identity.Hear(heard); err != nil { // it counts for as long as this node runs
		c.Log().Warn().Err(err).Msg("cannot store which nodes belong to the cluster")
	}
}

// compare says, once, that two nodes that are to found a cluster do not have the same nodes in mind.
func (a *Actor) compare(c *kit.Context, node int32, peer standing) {
	differ := a.standing().state == link.Fresh && peer.state == link.Fresh &&
		!slices.Equal(peer.configured, a.options.Configured)
	if differ && !a.differing[node] {
		c.Log().Error().Int32("node", node).Ints32("here", a.options.Configured).Ints32("there", peer.configured).
			Msg("nodes have different [[peers]]; give all nodes the same")
	}
	a.differing[node] = differ
}

// advance takes the step that a node with an empty directory takes next, if there is one. While a cluster may
// be taking it in, it founds no other.
func (a *Actor) advance(c *kit.Context) {
	defer a.explain(c)
	if a.started || !a.clustered() || a.membership.underWay {
		return
	}
	switch next := a.forming.decide(a.reached()); {
	case next.found != nil:
		if err := a.options.Identity.Found(next.found); err != nil {
			c.Log().Error().Err(err).Msg("cannot found the cluster")
			return
		}
		c.Log().Info().Ints32("nodes", nodesOf(next.found)).Msg("founding a cluster")
		a.startLog(c)
		a.proclaim()
	case next.join:
		a.join(c)
	}
}

// onFound has the cluster begin without nodes that will not come.
func (a *Actor) onFound(c *kit.Context, m Found) {
	err := errClusterKnown
	if a.clustered() && !a.started {
		err = a.forming.leaveOut(m.Without, a.reached())
	}
	m.ReplyTo.Tell(Founding{Token: m.Token, Err: err})
	if err == nil {
		c.Log().Info().Ints32("without", a.forming.without).
			Msg("told to found a cluster without some of the nodes")
		a.proclaim()
		a.advance(c)
	}
}
