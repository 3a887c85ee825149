package metadata

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor"
)

// syncPeers sends the addresses of the other nodes to the links and stores them, if they have changed.
func (a *Actor) syncPeers(c *kit.Context) {
	if !a.clustered() {
		return
	}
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
	err := a.options.Discoverer.Store(newest)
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
			peers = append(peers, raftactor.Peer{Node: node, Address: address})
		}
	}
	return peers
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
