package raftactor

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/wal"
)

// Network is how a node reaches its peers and is reached by them.
type Network struct {
	Peers  *link.Peers
	Server server.Config // without Events, Deliver, CatchUp and ServiceGroups, which are the host's
	Nodes  []Peer        // peers that are known from the start, this node not among them
	// Fetches limits the concurrent incoming snapshot transfers; the default is 4. ThrottledFetches is
	// the same for the throttled transfers, which run in addition; the default is Fetches.
	Fetches, ThrottledFetches int
	// Limit returns the replication throttle for a group's outgoing (sends) or incoming snapshots. Nil means
	// no throttling. It is called on any goroutine.
	Limit func(group wal.GroupID, sends bool) throttle.Limit
	// MoveLimit returns the limit of the reconciler's moves for a group's snapshots to a node, which may be this
	// one. It may be nil, and is called on any goroutine.
	MoveLimit func(group wal.GroupID, to int32) throttle.MoveLimit
}

// moves reports whether the snapshots of a group to a node belong to a throttled move.
func (n *Network) moves(group wal.GroupID, to int32) bool {
	if n.MoveLimit == nil {
		return false
	}
	_, throttled := n.MoveLimit(group, to)()
	return throttled
}

// throttles reports whether the snapshot transfers of a group are throttled.
func (n *Network) throttles(group wal.GroupID, sends bool) bool {
	if n.Limit == nil {
		return false
	}
	_, throttled := n.Limit(group, sends)()
	return throttled
}

const defaultFetches = 4

// network is the state of the host's links and of its server.
type network struct {
	wanted           map[int32]string // nodes to have links to, with their addresses
	fixed            map[int32]bool   // configured nodes that were never listed in SetPeers.NonMembers
	named            map[int32]bool   // those of the last SetPeers
	greeted          map[int32]uint64 // instances whose hello arrived before the link to them was up
	bound            net.Addr         // of the server; nil until it is bound
	refused          error            // why the address cannot be bound, which is the end of the node
	fetches          *catchup.AdmissionQueue
	throttledFetches *catchup.AdmissionQueue // separate, since throttled transfers may take hours
	restarts         map[string]*kit.Restarts
}

// open starts the server first, and then the links, so that every node that says hello is answered.
func (h *host) open(c *kit.Context) {
	c.Every(reviewInterval, review{})
	n := h.config.Network
	if n == nil {
		return
	}
	h.network = network{
		wanted: make(map[int32]string), fixed: make(map[int32]bool), restarts: make(map[string]*kit.Restarts),
		greeted: make(map[int32]uint64), fetches: catchup.NewAdmissionQueue(cmp.Or(n.Fetches, defaultFetches)),
		throttledFetches: catchup.NewAdmissionQueue(cmp.Or(n.ThrottledFetches, n.Fetches, defaultFetches)),
	}
	for _, peer := range n.Nodes {
		h.network.wanted[peer.Node], h.network.fixed[peer.Node] = peer.Address, true
	}
	h.serve(c)
}

func (h *host) serve(c *kit.Context) {
	config := h.config.Network.Server
	if h.network.bound != nil {
		config.Address = h.network.bound.String() // the port that the peers know
	}
	services := map[link.Service]kit.Address{
		link.ServiceGroups: c.Self(), link.ServiceCommits: kit.AddressFor("commits", h.routeCommits),
	}
	maps.Copy(services, config.Services)
	config.Services, config.Peers = services, h.config.Network.Peers
	config.Events = c.Self()
	config.Deliver, config.CatchUp = h.route(c.Self()), h.openSnapshot
	config.OpenSnapshot = h.requestSnapshot
	config.Throttled = func(group wal.GroupID) bool { return h.config.Network.throttles(group, true) }
	config.Moves = h.config.Network.moves
	c.Spawn(server.Name, server.Spec(config))
}

// onBound starts the links once peers can reach this node.
func (h *host) onBound(c *kit.Context, m server.Bound) {
	h.tellAll(m)
	h.network.refused = m.Err
	if m.Err != nil {
		return
	}
	h.network.bound = m.Addr
	for node := range kit.InOrder(h.network.wanted) {
		h.connect(c, node)
	}
}

// connect starts the link to a node if there is none. The link gets the configured address as a fallback, in
// case the address in the metadata is stale.
func (h *host) connect(c *kit.Context, node int32) {
	name := link.Name(node)
	if h.network.bound == nil || h.hasChild(c, name) {
		return
	}
	address := h.network.wanted[node]
	first, provisional := address, true
	for _, peer := range h.config.Network.Nodes {
		if peer.Node == node {
			first, provisional = peer.Address, false
		}
	}
	c.Spawn(name, link.Spec(link.Config{
		Node: node, Address: first, Peers: h.config.Network.Peers, Events: c.Self(), Log: h.config.Log,
		Provisional: provisional,
	}))
	if address != first {
		c.Self().Child(name).Tell(link.SetAddress{Address: address})
	}
}

func (h *host) hasChild(c *kit.Context, name string) bool {
	return slices.ContainsFunc(c.Children(), func(a kit.Address) bool { return a.Name() == name })
}

// setPeers starts and stops links, so that there is one to each node in m.Peers and to each configured node
// that is a member.
func (h *host) setPeers(c *kit.Context, m SetPeers) {
	if h.config.Network == nil {
		return
	}
	self := h.config.Network.Peers.Self().Hello().Node
	h.network.named = make(map[int32]bool)
	for _, peer := range m.Peers {
		h.network.named[peer.Node] = true
		if peer.Node == self || peer.Address == "" {
			continue
		}
		if address, is := h.network.wanted[peer.Node]; is && address != peer.Address {
			c.Self().Child(link.Name(peer.Node)).Tell(link.SetAddress{Address: peer.Address})
		}
		h.network.wanted[peer.Node] = peer.Address
		h.connect(c, peer.Node)
	}
	for _, node := range m.NonMembers {
		delete(h.network.fixed, node)
	}
	for node := range kit.InOrder(h.network.wanted) {
		h.maybeForget(c, node)
	}
}

// maybeForget stops the link to a node outside the cluster, unless that node is connected or connecting: it
// may have come back with an empty directory in order to join. It sends its hello only once, perhaps before
// the link to it is up.
func (h *host) maybeForget(c *kit.Context, node int32) {
	_, wanted := h.network.wanted[node]
	if _, arriving := h.network.greeted[node]; arriving {
		return
	}
	if !wanted || h.network.fixed[node] || h.network.named[node] || h.config.Network.Peers.Alive(node) {
		return
	}
	delete(h.network.wanted, node)
	c.Stop(c.Self().Child(link.Name(node)))
}

// onGreeted dials a peer whose hello the server has just accepted, since that peer is certainly listening.
func (h *host) onGreeted(c *kit.Context, m link.Greeted) {
	if one, up := h.config.Network.Peers.Hello(m.Hello.Node); !up || one.Instance != m.Hello.Instance {
		h.network.greeted[m.Hello.Node] = m.Hello.Instance
	}
	if address, wanted := h.network.wanted[m.Hello.Node]; !wanted {
		h.network.wanted[m.Hello.Node] = m.Hello.Raft
		h.connect(c, m.Hello.Node)
	} else if address != m.Hello.Raft && m.Hello.Raft != "" { // the peer's own address wins
		h.network.wanted[m.Hello.Node] = m.Hello.Raft
		c.Self().Child(link.Name(m.Hello.Node)).Tell(link.SetAddress{Address: m.Hello.Raft})
	}
	c.Self().Child(link.Name(m.Hello.Node)).Tell(link.Dial{Instance: m.Hello.Instance})
	h.resendNotices(m.Hello.Node)
	h.tellAll(m)
}

func (h *host) onUp(_ *kit.Context, m link.Up) {
	if h.network.greeted[m.Node] == m.Hello.Instance {
		delete(h.network.greeted, m.Node)
	}
	h.tellGroups(group.NodeChanged{Node: m.Node})
	h.resendNotices(m.Node)
	h.tellAll(m)
}

func (h *host) onDown(c *kit.Context, m link.Down) {
	h.config.Lost.retain(m.Node, nil)
	h.early.forget(m.Node, h.config.NodeOf)
	h.maybeForget(c, m.Node)
	h.tellGroups(group.NodeChanged{Node: m.Node, Down: true})
	h.tellAll(m)
}

// onHealthChanged treats a peer whose own link to this node is down like one that this node cannot reach,
// because Raft needs both directions.
func (h *host) onHealthChanged() {
	m := health.Changed{Before: h.view, After: h.config.Health.View()}
	h.view = m.After
	for _, node := range m.After.Nodes {
		if node.CannotDial != m.Before.Node(node.ID).CannotDial {
			h.tellGroups(group.NodeChanged{Node: node.ID, Down: node.CannotDial})
		}
	}
	if m.GradesDiffer() {
		h.tellGroups(group.HealthChanged{})
	}
}

// tellGroups tells the groups that have peers, and those of which that is not known yet.
func (h *host) tellGroups(m any) {
	for _, u := range kit.InOrder(h.units) {
		if u.state == Running && (u.status.View().Peers > 0 || len(u.spec.Voters) != 1) {
			u.address.Tell(m)
		}
	}
}

// subscribe adds a subscriber and sends it the current state.
func (h *host) subscribe(c *kit.Context, m Subscribe) {
	if !slices.ContainsFunc(h.subscribers, m.Who.Equal) {
		h.subscribers = append(h.subscribers, m.Who)
		c.Watch(m.Who)
	}
	if h.dataLost != nil {
		m.Who.Tell(*h.dataLost)
	}
	if h.olderCopy != nil {
		m.Who.Tell(*h.olderCopy)
	}
	if h.config.Network == nil {
		return
	}
	switch {
	case h.network.refused != nil:
		m.Who.Tell(server.Bound{Err: h.network.refused})
	case h.network.bound != nil:
		m.Who.Tell(server.Bound{Addr: h.network.bound})
	}
	for _, node := range h.config.Network.Peers.Nodes() {
		if hello, up := h.config.Network.Peers.Hello(node); up {
			m.Who.Tell(link.Up{Node: node, Hello: hello})
		}
	}
}

// onRefused keeps a refusal that has to stop the node, since a link reports it only once, and may do so
// before the root has subscribed.
func (h *host) onRefused(m link.Refused) {
	if _, final := errors.AsType[*datadir.RefusedError](m.Err); final {
		h.olderCopy = &m
	}
	h.tellAll(m)
}

func (h *host) tellAll(message any) {
	for _, who := range h.subscribers {
		who.Tell(message)
	}
}

// networkRestarts is the restart policy for links and the server.
var networkRestarts = kit.Restarts{Limit: kit.NoLimit, Min: 10 * time.Millisecond, Max: 5 * time.Second}

// networkTerminated rebuilds a link or the server, unless it is not needed any more, and forgets subscribers
// that are gone.
func (h *host) networkTerminated(c *kit.Context, who kit.Address) {
	h.subscribers = slices.DeleteFunc(h.subscribers, who.Equal)
	name := who.Name()
	if h.config.Network == nil || who.ID() != c.Self().ID()+"/"+name || !h.wants(name) {
		return
	}
	restarts := h.network.restarts[name]
	if restarts == nil {
		one := networkRestarts
		restarts = &one
		h.network.restarts[name] = restarts
	}
	wait, _ := restarts.Failed(c.Now())
	c.After(wait, restartNetworkChild{name})
}

// wants reports whether the link or server with this name should be running.
func (h *host) wants(name string) bool {
	if name == server.Name {
		return h.network.refused == nil
	}
	_, wanted := h.network.wanted[nodeOfLink(name)]
	return wanted
}

func nodeOfLink(name string) int32 {
	node, err := strconv.ParseInt(strings.TrimPrefix(name, "link-"), 10, 32)
	if err != nil {
		return -1
	}
	return int32(node)
}

func (h *host) restartNetworkChild(c *kit.Context, m restartNetworkChild) {
	switch {
	case !h.wants(m.name) || h.hasChild(c, m.name):
	case m.name == server.Name:
		h.serve(c)
	default:
		h.connect(c, nodeOfLink(m.name))
	}
}

// links returns the Address to which groups send their messages for other nodes.
func (h *host) links() kit.Address {
	switch {
	case h.config.test != nil:
		return h.config.test.links
	case h.config.Network == nil:
		return kit.Address{}
	}
	return kit.AddressFor("links", h.send)
}

// alive reports whether a node can be reached. Without a network only this one is asked about.
func (h *host) alive(node int32) bool {
	if h.config.test != nil {
		return h.config.test.alive(node)
	}
	return h.config.Network == nil ||
		h.config.Network.Peers.Alive(node) && !h.config.Health.View().Node(node).CannotDial
}

// leaving reports whether a node has announced its controlled shutdown.
func (h *host) leaving(node int32) bool {
	return h.config.Network != nil && h.config.Network.Peers.Leaving(node)
}

// enter adds a snapshot transfer to the throttled or the unthrottled admission queue.
func (h *host) enter(m catchup.Enter) {
	n, u := h.config.Network, h.units[m.Group]
	if n == nil {
		m.Who.Tell(catchup.Admitted{})
		return
	}
	if n.throttles(m.Group, false) || u != nil && n.moves(m.Group, h.config.NodeOf(u.spec.Replica)) {
		h.network.throttledFetches.Enter(m.Who)
		return
	}
	h.network.fetches.Enter(m.Who)
}

// leave removes a snapshot transfer from both admission queues, because its throttle may have changed since
// enter.
func (h *host) leave(m catchup.Leave) {
	if h.config.Network == nil {
		return
	}
	h.network.throttledFetches.Leave(m.Who)
	h.network.fetches.Leave(m.Who)
}

// fetch returns the function with which groups open a snapshot on another node, or nil without a network.
func (h *host) fetch() catchup.Open {
	n := h.config.Network
	switch {
	case n == nil:
		return nil
	case n.Limit == nil:
		return n.Peers.CatchUp
	}
	return func(
		ctx context.Context, node int32, group wal.GroupID, have []byte,
	) (applier.SnapshotSource, error) {
		source, err := n.Peers.CatchUp(ctx, node, group, have)
		if err != nil {
			return nil, err
		}
		return h.receiving.Slow(ctx, source, n.Limit(group, false)), nil
	}
}

// pull is like fetch for a network with a link.Transport, and returns nil for any other.
func (h *host) pull() catchup.Pull {
	if h.config.test != nil {
		return h.config.test.pull
	}
	if h.config.Network == nil || !h.config.Network.Peers.HasTransport() {
		return nil
	}
	return h.config.Network.Peers.Pull
}
