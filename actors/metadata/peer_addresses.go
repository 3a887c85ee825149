package metadata

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/raftactor"
)

// syncPeers sends the addresses of the other nodes to the links and stores them, if they have changed.
func (a *Actor) syncPeers(c *kit.Context) {
	if !a.clustered() {
		return
	}
	a.options.Current.Addresses.ExpireHints(a.options.Peers.Hello, c.Now())
	peers, nonMembers := a.peerAddresses(), a.nonMembers()
	if !slices.Equal(peers, a.linked.Peers) || !slices.Equal(nonMembers, a.linked.NonMembers) {
		a.linked = raftactor.SetPeers{Peers: peers, NonMembers: nonMembers}
		a.options.Raft.Tell(a.linked)
	}
	a.storeAddresses(c)
}

// storeAddresses keeps the newest addresses for the next start. After a failure it is tried again with each
// change of the metadata. A directory that belongs to no cluster stays empty.
func (a *Actor) storeAddresses(c *kit.Context) {
	s, newest := &a.search, a.options.Current.Addresses.Newest(a.image)
	if a.options.Discoverer == nil || !a.started || maps.Equal(newest.Nodes, s.stored) {
		return
	}
	err := guarded(c, func() error { return a.options.Discoverer.Store(newest) })
	if err == nil {
		s.stored = newest.Nodes
	} else if !s.storeFailed {
		c.Log().Warn().Err(err).Msg("cannot store the addresses of the other nodes")
	}
	s.storeFailed = err != nil
}

// peerAddresses returns the other brokers that are registered or expected, ascending.
func (a *Actor) peerAddresses() (peers []raftactor.Peer) {
	for node, address := range kit.InOrder(a.options.Current.Addresses.All(a.image)) {
		if node != a.options.NodeID {
			address = cmp.Or(a.options.Current.Addresses.Hint(node), address)
			peers = append(peers, raftactor.Peer{Node: node, Address: address})
		}
	}
	return peers
}

// locate dials a member where it says that it is, and notes the nodes that it reaches and this node does not.
func (a *Actor) locate(c *kit.Context, member *discovery.Member) {
	if member == nil {
		return
	}
	addresses := &a.options.Current.Addresses
	if hello, up := a.options.Peers.Hello(member.Node); up && hello.Raft != member.Raft {
		return // The process that is linked keeps its place.
	}
	now := c.Now()
	c.Guard(func() { addresses.AddHint(a.image, *member, now) })
	a.syncPeers(c)
	if addresses.Hint(member.Node) != member.Raft {
		return // The node is unknown, or was removed.
	}
	for node, address := range kit.InOrder(member.Linked) {
		if node != a.options.NodeID && !a.options.Peers.Alive(node) {
			addresses.NoteCaller(address)
		}
	}
}

// missesPeer reports whether the link to any other broker is down.
func (a *Actor) missesPeer() bool {
	return slices.ContainsFunc(a.linked.Peers, func(peer raftactor.Peer) bool {
		return !a.options.Peers.Alive(peer.Node)
	})
}

// reaches reports whether an address is that of this node or of a linked one.
func (a *Actor) reaches(address string) bool {
	return address == a.options.RaftAddress || slices.ContainsFunc(a.reached(), func(node int32) bool {
		hello, _ := a.options.Peers.Hello(node) // A link that has just gone down has no address.
		return hello.Raft == address
	})
}

// moved reports whether the cluster knows this node under another Raft address.
func (a *Actor) moved() bool {
	known := a.options.Current.Addresses.Newest(a.image).Nodes[a.options.NodeID]
	return known != "" && known != a.options.RaftAddress
}

// nonMembers returns the configured nodes that do not belong to the cluster, because they were removed or
// never joined. A node that wants to join connects by itself.
func (a *Actor) nonMembers() (nodes []int32) {
	for _, node := range a.options.Configured {
		if node != a.options.NodeID && a.image.HasBrokers() && !a.image.Known(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
