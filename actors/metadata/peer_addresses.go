package metadata

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
)

// peerAddresses keeps the links and the data directory supplied with the addresses of the other nodes.
//
// Invariant: linked is what the Raft host was last told, and stored is what the disk has.
type peerAddresses struct {
	options     *Options
	links       peerLinks
	linked      raftactor.SetPeers
	stored      map[int32]string
	storeFailed bool // The last attempt has failed, and that is logged.
}

// sync sends the addresses of the other nodes to the links and stores them, if they have changed.
func (p *peerAddresses) sync(c *kit.Context, log logState) {
	if !p.links.clustered() {
		return
	}
	p.options.Current.Addresses.ExpireHints(p.links.Hello, c.Now())
	peers, nonMembers := p.others(log.image), p.nonMembers(log.image)
	if !slices.Equal(peers, p.linked.Peers) || !slices.Equal(nonMembers, p.linked.NonMembers) {
		p.linked = raftactor.SetPeers{Peers: peers, NonMembers: nonMembers}
		p.options.Raft.Tell(p.linked)
	}
	p.store(c, log)
}

// store keeps the newest addresses for the next start. After a failure it is tried again with each
// change of the metadata. A directory that belongs to no cluster stays empty.
func (p *peerAddresses) store(c *kit.Context, log logState) {
	newest := p.options.Current.Addresses.Newest(log.image)
	if p.options.Discoverer == nil || !log.started() || maps.Equal(newest.Nodes, p.stored) {
		return
	}
	err := guarded(c, func() error { return p.options.Discoverer.Store(newest) })
	if err == nil {
		p.stored = newest.Nodes
	} else if !p.storeFailed {
		c.Log().Warn().Err(err).Msg("cannot store the addresses of the other nodes")
	}
	p.storeFailed = err != nil
}

// others returns the other brokers that are registered or expected, ascending.
func (p *peerAddresses) others(i *image.Image) (peers []raftactor.Peer) {
	for node, address := range kit.InOrder(p.options.Current.Addresses.All(i)) {
		if node != p.options.NodeID {
			address = cmp.Or(p.options.Current.Addresses.Hint(node), address)
			peers = append(peers, raftactor.Peer{Node: node, Address: address})
		}
	}
	return peers
}

// locate dials a member where it says that it is, and notes the nodes that it reaches and this node does not.
func (p *peerAddresses) locate(c *kit.Context, log logState, member *discovery.Member) {
	if member == nil {
		return
	}
	addresses := &p.options.Current.Addresses
	if hello, up := p.links.Hello(member.Node); up && hello.Raft != member.Raft {
		return // The process that is linked keeps its place.
	}
	now := c.Now()
	c.Guard(func() { addresses.AddHint(log.image, *member, now) })
	p.sync(c, log)
	if addresses.Hint(member.Node) != member.Raft {
		return // The node is unknown, or was removed.
	}
	for node, address := range kit.InOrder(member.Linked) {
		if node != p.options.NodeID && !p.links.Alive(node) {
			addresses.NoteCaller(address)
		}
	}
}

// missesPeer reports whether the link to any other broker is down.
func (p *peerAddresses) missesPeer() bool {
	return slices.ContainsFunc(p.linked.Peers, func(peer raftactor.Peer) bool {
		return !p.links.Alive(peer.Node)
	})
}

// reaches reports whether an address is that of this node or of a linked one.
func (p *peerAddresses) reaches(address string) bool {
	return address == p.options.RaftAddress || slices.ContainsFunc(p.links.reached(), func(node int32) bool {
		hello, _ := p.links.Hello(node) // A link that has just gone down has no address.
		return hello.Raft == address
	})
}

// moved reports whether the cluster knows this node under another Raft address.
func (p *peerAddresses) moved(i *image.Image) bool {
	known := p.options.Current.Addresses.Newest(i).Nodes[p.options.NodeID]
	return known != "" && known != p.options.RaftAddress
}

// nonMembers returns the configured nodes that do not belong to the cluster, because they were removed or
// never joined. A node that wants to join connects by itself.
func (p *peerAddresses) nonMembers(i *image.Image) (nodes []int32) {
	for _, node := range p.options.Configured {
		if node != p.options.NodeID && i.HasBrokers() && !i.Known(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
