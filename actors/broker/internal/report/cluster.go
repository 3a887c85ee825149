package report

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Cluster describes the cluster as this node sees it.
func (r *Reporter) Cluster() admin.ClusterStatus {
	i := r.Current.Image()
	s := admin.ClusterStatus{Nodes: []admin.NodeStatus{}, Links: r.links(), Unsettled: []admin.PartitionStatus{}}
	s.FewReplicas = controller.BelowReplicationFactor(i, r.Node, r.Static)
	nodes := make(map[int32]*admin.NodeStatus)
	pendingVoters := r.Current.PendingVoters()
	for _, broker := range i.Brokers() {
		nodes[broker.ID] = &admin.NodeStatus{
			ID: broker.ID, Alive: r.Alive(broker.ID), Registered: true, Kafka: clientAddress(broker),
			Raft: broker.Raft, Rack: broker.Rack, Learner: slices.Contains(pendingVoters, broker.ID),
			State: broker.State.String(), Failed: broker.Failed && !r.Serves(broker.ID),
			Restarting: broker.ForRestart,
		}
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			r.count(&s, nodes, topic, p)
		}
	}
	r.addPlacement(&s, nodes, i)
	r.addScrubs(nodes)
	for _, node := range nodes {
		if node.Alive {
			node.Health = r.Health.Grade(node.ID).String()
		}
		s.Nodes = append(s.Nodes, *node)
	}
	for _, expected := range unregisteredNodes(i) {
		s.Nodes = append(s.Nodes, admin.NodeStatus{
			ID: expected.ID, Alive: r.Alive(expected.ID), Kafka: expected.Kafka, Raft: expected.Raft,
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
func (r *Reporter) count(
	s *admin.ClusterStatus, nodes map[int32]*admin.NodeStatus, topic *image.Topic, p image.Partition,
) {
	known := r.Leaders.Newest(p.Group, r.Table.Lookup(topic.Name, p.Index), r.Node)
	status := admin.PartitionStatus{
		Topic: topic.Name, Partition: p.Index, Leader: partition.NoLeader, Replicas: p.Brokers(),
		InSync: []int32{}, Adding: image.BrokersOf(p.Adding), Removing: image.BrokersOf(p.Removing),
	}
	if known.Node != partition.NoLeader && r.Serves(known.Node) {
		status.Leader = known.Node
		status.InSync = append(status.InSync, known.InSync...)
	}
	for _, broker := range status.Replicas {
		if node := nodes[broker]; node != nil {
			node.Replicas++
		}
	}
	if node := nodes[status.Leader]; node != nil {
		node.Leaders++
	}
	for _, witness := range p.Witnesses() {
		if node := nodes[witness.Broker()]; node != nil {
			node.Witnesses++
		}
	}
	under := len(status.InSync) < len(p.Target())
	if under {
		s.UnderReplicated++
		countOutOfSync(nodes, &status)
	}
	if status.Leader == partition.NoLeader {
		s.OfflineCount++
	}
	if p.Reassigning() {
		s.Reassigning++
	}
	if p.Pinned {
		s.Pinned++
	}
	if under || p.Reassigning() {
		s.Unsettled = append(s.Unsettled, status)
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

func (r *Reporter) routes() health.Routes { return health.NewRoutes(r.Node, r.Health, r.Peers) }

// Alive reports whether a node is known to run, also if it is stalled or only third nodes reach it.
func (r *Reporter) Alive(node int32) bool { return r.routes().Runs(node) }

// Serves reports whether a node serves clients.
func (r *Reporter) Serves(node int32) bool { return r.routes().Serves(node) }

// Controller returns the controller, also one that only third nodes reach, or metadata.NoController.
func (r *Reporter) Controller() int32 { return r.routes().Controller(r.Current.Controller()) }

// links describes the links of this node to others.
func (r *Reporter) links() []admin.LinkStatus {
	described := []admin.LinkStatus{}
	if r.Peers == nil {
		return described
	}
	for _, peer := range r.Peers.States() {
		s := admin.LinkStatus{
			Node: peer.Node, State: string(peer.Phase), Address: peer.Address, Build: peer.Build,
			RTTMillis: float64(peer.RTT.Microseconds()) / 1000, QueueBytes: peer.QueueBytes, Drops: peer.Drops,
			Reconnects: max(peer.Connects, 1) - 1, Error: admin.ExplainLinkError(peer.LastError),
		}
		if peer.Phase == link.Linked {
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

// Reconciles reports whether the node has a reconciler. Without peers it needs one only for several shards.
func (r *Reporter) Reconciles() bool { return r.Peers != nil || r.Shards != nil && r.Shards.Several() }

// addPlacement adds the work of the reconciler to a status whose partitions are counted. The plan may
// be older than the image, so the parts of it that the image contradicts are left out.
func (r *Reporter) addPlacement(s *admin.ClusterStatus, nodes map[int32]*admin.NodeStatus, i *image.Image) {
	plan := r.Plan.Load()
	if plan == nil {
		plan = new(reconciler.Report)
	}
	s.RackRisks = placement.RackRisks(i)
	s.UnknownLeaderRacks = placement.UnknownLeaderRacks(i, kafkaconfig.LayersOf(i, r.Node, r.Static, nil))
	switch {
	case !r.Reconciles() || !i.AllRegistered():
	case plan.Configured:
		s.AutomaticMoves = plan.Automatic
	default:
		s.AutomaticMoves = reconciler.NameOf(i.AutomaticMoves())
	}
	if s.Rebalancing = i.Balancing() == image.BalancingOnRequest; s.Rebalancing {
		s.Reassigning = max(s.Reassigning, plan.Running+plan.Waiting, 1)
	}
	current := plan.Version >= i.PlacementVersion()
	partitions, topics := placement.Growing(i)
	if s.Growing = topics; !current || !plan.GrowthBlocked() {
		s.Reassigning = max(s.Reassigning, partitions)
	}
	voters, _ := placement.Voters(i, nil)
	for id, node := range nodes {
		node.Repaired = node.Failed && node.State == admin.NodeActive && node.Replicas+node.Witnesses == 0 &&
			!slices.Contains(voters, uint64(i.Broker(id).Replica()))
	}
	for _, planned := range plan.Nodes {
		node := nodes[planned.ID]
		if node != nil && node.State == planned.State && r.Serves(node.ID) == planned.Available {
			node.BytesLeft, node.SecondsLeft = planned.BytesLeft, max(planned.SecondsLeft, 0)
			node.RepairInSeconds = planned.RepairInSeconds
		}
	}
	for _, obstacle := range plan.Obstacles {
		node := nodes[obstacle.Node]
		leaves := node != nil && (!r.Serves(node.ID) || node.State == admin.NodeDraining ||
			obstacle.Offline && node.OutOfSync+s.OfflineCount > 0)
		if leaves || obstacle.Disk || obstacle.Node < 0 && (current || !obstacle.Growth) {
			s.Obstacles = append(s.Obstacles, obstacle)
		}
	}
}

// NodeProgress counts what a node hosts and leads.
func (r *Reporter) NodeProgress(i *image.Image, id int32) admin.NodeProgress {
	node := admin.NodeProgress{ID: id, State: i.StateOf(id).String(), Controller: metadata.NoController}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			if slices.Contains(image.BrokersOf(p.Witnesses()), id) {
				node.Witnesses++
			}
			if _, hosts := p.ReplicaOn(id); !hosts {
				continue
			}
			node.Replicas++
			known := r.Leaders.Newest(p.Group, r.Table.Lookup(topic.Name, p.Index), r.Node)
			// A stalled node transfers nothing. Its peers take what they can, and it may not learn of that.
			stalled := !r.Serves(id)
			if known.Node != id || !r.Alive(id) || stalled && id == r.Node && len(known.InSync) > 1 {
				continue
			}
			node.Leaders++
			canLead := func(other int32) bool {
				return other != id && r.Serves(other) && !i.AvoidsLeading(other) &&
					!slices.Contains(known.Learners, other)
			}
			if !stalled && slices.ContainsFunc(known.InSync, canLead) {
				node.Transferable++
			} else if len(node.SoleLeaderOf) < admin.MaxNamed {
				node.SoleLeaderOf = append(node.SoleLeaderOf, fmt.Sprintf("%s-%d", topic.Name, p.Index))
			}
		}
	}
	return node
}
