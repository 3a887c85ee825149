package metadata

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

// maxVoters bounds the replicas of the metadata log that vote. More would not make it safer, and each change
// waits for more disks.
const maxVoters = 5

// members returns the members of the metadata log: every broker, the first ones as voters. Founders come
// first, including those that have not registered yet, since they may be running. Others follow in the order
// of their registration, so that a new broker never takes the vote of another one. Some may have to do
// without a vote; nil: nobody has to.
func members(i *image.Image, without func(image.ReplicaID) bool) group.Want {
	type member struct {
		replica image.ReplicaID
		joined  uint64
	}
	var all []member
	founders := i.Founders()
	for _, id := range founders {
		if i.Broker(id) == nil {
			all = append(all, member{replica: image.NewReplicaID(id, 1)})
		}
	}
	for _, broker := range i.Brokers() {
		joined := broker.Joined
		if slices.Contains(founders, broker.ID) {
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

// steer sends the group its intended members, and the links the nodes to reach, if that has changed. The
// leading replica takes the steps; all are told, since any may lead next.
func (a *Actor) steer() {
	if !a.clustered() || !a.started || !a.image.HasBrokers() {
		return
	}
	want := a.intended()
	same := slices.Equal(want.Voters, a.wanted.Voters) && slices.Equal(want.Learners, a.wanted.Learners)
	if !same {
		a.wanted = want
		a.core.Tell(want)
	}
	peers, strangers := a.reachable(), a.strangers()
	if !slices.Equal(peers, a.linked.Peers) || !slices.Equal(strangers, a.linked.Strangers) {
		a.linked = raftactor.SetPeers{Peers: peers, Strangers: strangers}
		a.options.Raft.Tell(a.linked)
	}
}

// reachable returns the other brokers that are registered or expected, with where they are reached.
func (a *Actor) reachable() []raftactor.Peer {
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

// strangers returns the nodes that are configured here and do not belong to the cluster: they were removed,
// or have never come. One that is to join says hello by itself.
func (a *Actor) strangers() (nodes []int32) {
	for _, node := range a.options.Configured {
		if node != a.options.NodeID && !a.image.Known(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// onCaughtUp hears that nothing is missing here that was committed when this replica started.
func (a *Actor) onCaughtUp(c *kit.Context) {
	a.askVoters(c)
	a.catchUp()
	a.remarkUnlisted(c)
	a.join(c)
}

// remarkUnlisted says which brokers are not in the configuration of this node. Without its disk it would not
// wait for them before it founds a cluster.
func (a *Actor) remarkUnlisted(c *kit.Context) {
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
