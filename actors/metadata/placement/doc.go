// Package placement decides where replicas, witnesses, preferred leaders and metadata voters belong. It is
// pure and keeps no state: the same input gives the same result on every node, so a new controller continues
// where the old one stopped.
//
//	Ring          the brokers of new partitions
//	Voters        the voters of the metadata log
//	Reconcile     the moves that bring the cluster closer to its desired state
//	ShardPlanner  the shards of the replicas of one node, and the moves between them
//	RackRisks     the racks that are a single point of failure
//
// # One round
//
// Reconcile builds a model of the cluster in which all running moves are complete, and changes the model step
// by step. Each step sees the moves of the steps before it:
//
//	failures.go      finds the nodes that have been unreachable for too long
//	evacuate.go      replaces the replicas on failed and draining nodes, and offline_replicas.go single ones
//	growth.go        adds the replicas that internal topics lack, or that an operator has asked for
//	racks.go         moves replicas out of a rack that holds the quorum of their partition
//	witnesses.go     assigns missing witnesses, and moves those on the wrong node or rack
//	full_disks.go    moves replicas off disks that are too full
//	leader_racks.go  puts the preferred leaders into the racks that their topics prefer
//	balance.go       evens out bytes and replicas, and then the traffic and the number of preferred leaders
//	schedule.go      chooses the moves that start now, within the limit of each node
//
// Every step chooses its destinations by rack first, so no later step undoes an earlier one. A move cannot
// lose data, because a Raft group removes a replica only after the new one has caught up. For the renewal of
// a replica whose disk has failed, see offline_replicas.go.
//
// # Inside a node
//
// Each node runs a ShardPlanner for itself, because a new replica needs its shard at once, and a drain of a
// disk must not wait for a quorum. Both levels judge space by volume.go, and they do not work against each
// other:
//
//   - Reconcile relieves a disk over the network only as far as the node's other disks have no room.
//   - Reconcile reserves a disk for each replica that it sends to a node. The node learns that, with the
//     size, before the move starts (Plan.Arrivals), and keeps those bytes free of its own moves.
//
// The package neither observes the cluster nor changes it; actors/ops/reconciler and
// actors/partition/replicamanager do both. actors/metadata, its controller and actors/broker import it too.
//
// This package is not part of the supported API.
package placement
