package metadata

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

// maxVoters bounds the voters of the metadata log. More would not make it safer, and each change would wait
// for more disks.
const maxVoters = 5

// members returns the target membership of the metadata log: the first maxVoters brokers are voters and the
// rest are learners. The initial voters come first, including those that have not registered yet, since
// they may be running. The others follow in the order of their registration, so that a new broker never
// displaces a voter. Replicas for which without returns true are always learners; without may be nil.
func members(i *image.Image, without func(image.ReplicaID) bool) group.Want {
	type member struct {
		replica image.ReplicaID
		joined  uint64
	}
	var all []member
	initialVoters := i.Founders()
	for _, id := range initialVoters {
		if i.Broker(id) == nil {
			all = append(all, member{replica: image.NewReplicaID(id, 1)})
		}
	}
	for _, broker := range i.Brokers() {
		joined := broker.Joined
		if slices.Contains(initialVoters, broker.ID) {
			joined = 0
		}
		all = append(all, member{broker.Replica(), joined})
	}
	slices.SortFunc(all, func(a, b member) int {
		return cmp.Or(cmp.Compare(a.joined, b.joined), cmp.Compare(a.replica, b.replica))
	})
	var want group.Want
	for _, one := range all {
		if len(want.Voters) < maxVoters && (without == nil || !without(one.replica)) {
			want.Voters = append(want.Voters, uint64(one.replica))
		} else {
			want.Learners = append(want.Learners, uint64(one.replica))
		}
	}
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
