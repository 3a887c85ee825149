package broker

import (
	"net"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Cluster describes the cluster as this node sees it.
func (r *report) Cluster() admin.ClusterStatus {
	i := r.current.Image()
	s := admin.ClusterStatus{Nodes: []admin.NodeStatus{}, Links: r.links(), Unsettled: []admin.PartitionStatus{}}
	s.FewReplicas = controller.BelowReplicationFactor(i, r.node, r.static)
	nodes := make(map[int32]*admin.NodeStatus)
	pendingVoters := r.current.PendingVoters()
	for _, broker := range i.Brokers() {
		nodes[broker.ID] = &admin.NodeStatus{
			ID: broker.ID, Alive: r.alive(broker.ID), Registered: true, Kafka: clientAddress(broker),
			Raft: broker.Raft, Rack: broker.Rack, Learner: slices.Contains(pendingVoters, broker.ID),
			State: broker.State.String(), Failed: broker.Failed && !r.alive(broker.ID), Restarting: broker.ForRestart,
		}
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			r.count(&s, nodes, topic, p)
		}
	}
	r.reportPlacement(&s, nodes, i)
	for _, node := range nodes {
		s.Nodes = append(s.Nodes, *node)
	}
	for _, expected := range unregisteredNodes(i) {
		s.Nodes = append(s.Nodes, admin.NodeStatus{
			ID: expected.ID, Alive: r.alive(expected.ID), Kafka: expected.Kafka, Raft: expected.Raft,
		})
	}
	slices.SortFunc(s.Nodes, func(a, b admin.NodeStatus) int { return int(a.ID) - int(b.ID) })
	return s
}

// unregisteredNodes returns the members of the cluster that cannot hold replicas yet: nodes that an operator
// has added, and initial voters that have not registered since the bootstrap.
func unregisteredNodes(i *image.Image) []image.ExpectedBroker {
	nodes := i.Expected()
	for _, id := range i.Founders() {
		added := slices.ContainsFunc(nodes, func(n image.ExpectedBroker) bool { return n.ID == id })
		if i.Broker(id) == nil && !added {
			nodes = append(nodes, image.ExpectedBroker{ID: id})
		}
	}
	return nodes
}

// count adds a partition to the figures of the nodes and the cluster.
func (r *report) count(
	s *admin.ClusterStatus, nodes map[int32]*admin.NodeStatus, topic *image.Topic, p image.Partition,
) {
	known := r.leaders.Newest(p.Group, r.table.Lookup(topic.Name, p.Index), r.node)
	one := admin.PartitionStatus{
		Topic: topic.Name, Partition: p.Index, Leader: partition.NoLeader, Replicas: p.Brokers(),
		InSync: []int32{}, Adding: brokersOf(p.Adding), Removing: brokersOf(p.Removing),
	}
	if known.Node != partition.NoLeader && r.alive(known.Node) {
		one.Leader = known.Node
		one.InSync = append(one.InSync, known.InSync...)
	}
	for _, broker := range one.Replicas {
		if node := nodes[broker]; node != nil {
			node.Replicas++
		}
	}
	if node := nodes[one.Leader]; node != nil {
		node.Leaders++
	}
	for _, witness := range p.Witnesses() {
		if node := nodes[witness.Broker()]; node != nil {
			node.Witnesses++
		}
	}
	under := len(one.InSync) < len(p.Target())
	if under {
		s.UnderReplicated++
		countOutOfSync(nodes, &one)
	}
	if one.Leader == partition.NoLeader {
		s.OfflineCount++
	}
	if p.Reassigning() {
		s.Reassigning++
	}
	if p.Pinned {
		s.Pinned++
	}
	if (under || p.Reassigning()) && len(s.Unsettled) < admin.MaxUnsettled {
		s.Unsettled = append(s.Unsettled, one)
	} else if under && s.UnderReplicated <= admin.MaxUnsettled {
		// Moves make room, because the readiness check looks for lagging replicas in this list.
		onlyMoves := func(p admin.PartitionStatus) bool { return len(p.InSync) >= len(p.Replicas)-len(p.Removing) }
		if at := slices.IndexFunc(s.Unsettled, onlyMoves); at >= 0 {
			s.Unsettled = append(slices.Delete(s.Unsettled, at, at+1), one)
		}
	}
}

// countOutOfSync counts each replica outside the ISR for its node. Without a reported ISR it is unknown which
// replicas lag, and a replica that is being added is not expected in the ISR yet.
func countOutOfSync(nodes map[int32]*admin.NodeStatus, p *admin.PartitionStatus) {
	for _, id := range p.Replicas {
		lags := len(p.InSync) > 0 && !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id)
		if node := nodes[id]; lags && node != nil {
			node.OutOfSync++
		}
	}
}

func (r *report) alive(node int32) bool {
	peers := r.peers.Load()
	return node == r.node || peers != nil && peers.Alive(node)
}

// links describes the links of this node to others.
func (r *report) links() []admin.LinkStatus {
	described := []admin.LinkStatus{}
	peers := r.peers.Load()
	if peers == nil {
		return described
	}
	for _, one := range peers.States() {
		s := admin.LinkStatus{
			Node: one.Node, State: string(one.Phase), Address: one.Address,
			RTTMillis: float64(one.RTT.Microseconds()) / 1000, QueueBytes: one.QueueBytes, Drops: one.Drops,
			Reconnects: max(one.Connects, 1) - 1, Error: admin.ExplainLinkError(one.LastError),
		}
		if one.Phase == link.Linked {
			s.State, s.Error = admin.LinkUp, ""
		}
		described = append(described, s)
	}
	return described
}

func clientAddress(broker *image.Broker) string {
	endpoint, has := broker.Endpoint(image.NoListener)
	if !has || len(broker.Listeners()) == 0 {
		return ""
	}
	return net.JoinHostPort(endpoint.Host, strconv.Itoa(int(endpoint.Port)))
}

func brokersOf(replicas []image.ReplicaID) []int32 {
	var brokers []int32
	for _, replica := range replicas {
		brokers = append(brokers, replica.Broker())
	}
	return brokers
}
