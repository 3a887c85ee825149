package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

// members returns the target membership of the metadata log, as placement.Voters chooses it.
func members(i *image.Image, without func(image.ReplicaID) bool) (want group.Want) {
	want.Voters, want.Learners = placement.Voters(i, without)
	if len(want.Voters) > 0 {
		want.Preferred = slices.Min(want.Voters)
	}
	return want
}

// syncMembers sends the target membership to the Raft group, and the peer list to the links, if they have
// changed. Only the leader acts on the membership, but every replica gets it, since any may lead next.
func (a *Actor) syncMembers() {
	if !a.clustered() || !a.started || !a.image.HasBrokers() {
		return
	}
	want := a.targetMembers()
	same := slices.Equal(want.Voters, a.wanted.Voters) && slices.Equal(want.Learners, a.wanted.Learners)
	if !same {
		a.wanted = want
		a.core.Tell(want)
	}
	peers, nonMembers := a.peerAddresses(), a.nonMembers()
	if !slices.Equal(peers, a.linked.Peers) || !slices.Equal(nonMembers, a.linked.NonMembers) {
		a.linked = raftactor.SetPeers{Peers: peers, NonMembers: nonMembers}
		a.options.Raft.Tell(a.linked)
	}
}

// peerAddresses returns the other brokers that are registered or expected, with their addresses.
func (a *Actor) peerAddresses() []raftactor.Peer {
	var peers []raftactor.Peer
	for _, broker := range a.image.Brokers() {
		if broker.ID != a.options.NodeID && broker.Raft != "" {
			peers = append(peers, raftactor.Peer{Node: broker.ID, Address: broker.Raft})
		}
	}
	for _, expected := range a.image.Expected() {
		if expected.ID != a.options.NodeID {
			peers = append(peers, raftactor.Peer{Node: expected.ID, Address: expected.Raft})
		}
	}
	return peers
}

// nonMembers returns the configured nodes that do not belong to the cluster, because they were removed or
// never joined. A node that wants to join connects by itself.
func (a *Actor) nonMembers() (nodes []int32) {
	for _, node := range a.options.Configured {
		if node != a.options.NodeID && !a.image.Known(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// onCaughtUp is called once this replica has applied everything that was committed when it started.
func (a *Actor) onCaughtUp(c *kit.Context) {
	a.askVoters(c)
	a.catchUp()
	a.warnUnlisted(c)
	a.join(c)
}

// warnUnlisted logs the brokers that are missing from this node's [[peers]]. If the node lost its disk, it
// would not wait for them before it bootstraps a cluster.
func (a *Actor) warnUnlisted(c *kit.Context) {
	var unlisted []int32
	for _, broker := range a.image.Brokers() {
		if a.clustered() && !slices.Contains(a.options.Configured, broker.ID) {
			unlisted = append(unlisted, broker.ID)
		}
	}
	if len(unlisted) > 0 {
		c.Log().Warn().Ints32("nodes", unlisted).
			Msg("[[peers]] of this node lacks nodes of the cluster; add them before the next start")
	}
}
