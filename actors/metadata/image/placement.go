package image

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// This file has the desired state that the reconciler works towards. The numbers of its constants are stored.

// NodeState is what the operator wants of a node.
type NodeState uint8

// The states of a node.
const (
	Active      NodeState = iota
	Maintenance           // it leads no partitions, and is not repaired while it is down
	Draining              // its replicas move away, and then it is removed
	Removed               // it is no longer registered
)

// String returns the name of the state.
func (s NodeState) String() string {
	return [...]string{"active", "maintenance", "draining", "removed"}[s]
}

// Lifecycle is the part of a Broker that outlives its registrations.
type Lifecycle struct {
	State NodeState
	// Failed is set once the broker has been unreachable for so long that its replicas and its metadata vote
	// are replaced. The reconciler clears it when the broker is back.
	Failed bool
	// ForRestart marks a maintenance that the broker has begun itself when it stopped. Such a maintenance ends
	// when the broker has caught up again, or has failed.
	ForRestart bool

	// FewerReplicas lets a drain lower the replication factor if no other broker can take a replica.
	FewerReplicas bool
	// ForceAfter, unless it is 0, lets a drain give up the data that only this broker has, once the broker has
	// been unreachable for that long.
	ForceAfter time.Duration
}

// AutomaticMoves says whether the reconciler may move replicas without a command.
type AutomaticMoves uint8

// The values of AutomaticMoves.
const (
	MovesUndecided AutomaticMoves = iota // off, because the cluster was created by an older version
	MovesOn
	MovesOff
)

// Balancing says whether the reconciler is evening out the replicas. Balancing starts at a large imbalance
// and ends at a small one, so a new controller has to know whether it has started.
type Balancing uint8

// The values of Balancing.
const (
	NotBalancing Balancing = iota
	BalancingAutomatically
	BalancingOnRequest
)

// Reason says why replicas move.
type Reason uint8

// The reasons of moves.
const (
	ByHand Reason = iota // a client or a command has asked for this very move
	ForRepair
	ForDrain
	ForRacks
	ForDisk
	ForBalance
	ForGrowth      // the partition has fewer replicas than it should
	ForLeaderRacks // its topic prefers certain racks for its leaders
)

// String returns the name of the reason.
func (r Reason) String() string {
	if r > ForLeaderRacks {
		return "unknown"
	}
	return [...]string{"manual", "repair", "drain", "racks", "disk", "balance", "growth", "leaders"}[r]
}

// Cause returns the reason as a clause, or "" if it is unknown.
func (r Reason) Cause() string {
	if r > ForLeaderRacks {
		return ""
	}
	return [...]string{
		"a client or a command has asked for that", "a node or a disk has failed", "a node is being removed",
		"they are to be spread over the racks", "a disk is too full", "the load is uneven",
		"the partitions have too few replicas", "their leaders prefer other racks",
	}[r]
}

// StateOf returns the state of a node. A node that has yet to register, for the first time or again, is
// Active.
func (i *Image) StateOf(node int32) NodeState {
	switch {
	case i.brokers[node] != nil:
		return i.brokers[node].State
	case i.Retired(node) && !i.Known(node):
		return Removed
	}
	return Active
}

// AutomaticMoves returns the stored switch, which the setting reconciler.automatic_moves overrides.
func (i *Image) AutomaticMoves() AutomaticMoves { return i.automaticMoves }

// Balancing returns whether the reconciler is evening out the replicas.
func (i *Image) Balancing() Balancing { return i.balancing }

// PlacementVersion returns the image version at which the desired state of this file was last changed.
// A plan that was made for an earlier one is stale.
func (i *Image) PlacementVersion() uint64 { return i.placementVersion }

// epoch returns the Epoch of a partition whose voters the current command sets.
func (i *Image) epoch() uint64 {
	if i.format < PlacementFormat {
		return 0
	}
	return i.version
}

func (i *Image) alterPlacement(c *metadatapb.AlterPlacement) (Event, error) {
	if c.GetAutomaticMoves() > uint32(MovesOff) || c.GetBalancing() > uint32(BalancingOnRequest) {
		return nil, conflict("automatic moves %d, balancing %d", c.GetAutomaticMoves(), c.GetBalancing())
	}
	for _, change := range c.GetNodes() {
		if i.brokers[change.GetId()] == nil || !validState(change.GetState()) {
			return nil, conflict("broker %d is not registered, or its new state is unknown", change.GetId())
		}
		broker := *i.brokers[change.GetId()]
		broker.Lifecycle = lifecycleFrom(change.GetState())
		i.brokers = with(i.brokers, broker.ID, &broker)
	}
	if c.AutomaticMoves != nil {
		i.automaticMoves = AutomaticMoves(c.GetAutomaticMoves())
	}
	if c.Balancing != nil {
		i.balancing = Balancing(c.GetBalancing())
	}
	if c.GetUnpin() {
		i.unpin()
	}
	if factors := c.GetDesiredReplicas(); len(factors) > 0 {
		i.desireReplicas(factors)
	}
	i.placementVersion = i.version
	return PlacementAltered{Unpinned: c.GetUnpin()}, nil
}

// OtherTopics stands for all topics that a command with desired replication factors does not name.
const OtherTopics = ""

func (i *Image) desireReplicas(factors map[string]int32) {
	for topic := range i.Topics() {
		factor := cmp.Or(factors[topic.Name], factors[OtherTopics])
		if factor <= 0 {
			continue
		}
		changed := *topic
		changed.Partitions = slices.Clone(topic.Partitions)
		for index := range changed.Partitions {
			changed.Partitions[index].desire(factor)
		}
		i.putTopic(&changed)
	}
}

// desire sets DesiredReplicas, or clears it if the partition has that many however its reassignment ends.
func (p *Partition) desire(factor int32) {
	if p.DesiredReplicas = factor; int(factor) <= min(len(p.Original()), len(p.Target())) {
		p.DesiredReplicas = 0
	}
}

func (i *Image) unpin() {
	for topic := range i.Topics() { // the iterator keeps the tree that it began with
		if !slices.ContainsFunc(topic.Partitions, func(p Partition) bool { return p.Pinned }) {
			continue
		}
		changed := *topic
		changed.Partitions = slices.Clone(topic.Partitions)
		for index := range changed.Partitions {
			changed.Partitions[index].Pinned = false
		}
		i.putTopic(&changed)
	}
}

// LifecycleProto returns the durable form of a Lifecycle. It is nil for the zero value, so that older
// versions can read the snapshots of a cluster that has no node states.
func LifecycleProto(l Lifecycle) *metadatapb.NodeState {
	if l == (Lifecycle{}) {
		return nil
	}
	return &metadatapb.NodeState{
		State: uint32(l.State), Failed: l.Failed, FewerReplicas: l.FewerReplicas,
		ForceAfterMs: l.ForceAfter.Milliseconds(), ForRestart: l.ForRestart,
	}
}

func lifecycleFrom(stored *metadatapb.NodeState) Lifecycle {
	return Lifecycle{
		State: NodeState(stored.GetState()), Failed: stored.GetFailed(), FewerReplicas: stored.GetFewerReplicas(),
		ForceAfter: time.Duration(stored.GetForceAfterMs()) * time.Millisecond, ForRestart: stored.GetForRestart(),
	}
}

func validState(stored *metadatapb.NodeState) bool {
	return stored.GetState() <= uint32(Draining) && stored.GetForceAfterMs() >= 0
}
