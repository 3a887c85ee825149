package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/protocol"
)

// The requests of this file carry out a placement.Plan. They are never forwarded, because the next controller
// makes a plan of its own.

// Moves are planned moves of partitions of one topic, at most one for each partition. A move is skipped if
// its partition has changed since it was planned, and all are rejected if an intent has changed.
type Moves struct {
	ID               image.TopicID
	PlacementVersion uint64 // of the image that the plan was made for
	Moves            []placement.Move
}

// MoveReplicas starts or cancels reassignments, changes preferred leaders, or renews replicas.
type MoveReplicas Moves

// MoveWitnesses assigns, replaces or dismisses witnesses.
type MoveWitnesses Moves

// RecordFindings stores the findings of a plan, which the next controller has to know.
type RecordFindings struct {
	PlacementVersion uint64
	placement.Findings
}

var errStalePlan = refuse(protocol.InvalidUpdateVersion, "The cluster has changed since the plan was made.")

func recordFindings(tail *image.Image, r RecordFindings) (Plan, error) {
	if r.PlacementVersion != tail.PlacementVersion() {
		return Plan{}, errStalePlan
	}
	change := &metadatapb.AlterPlacement{Balancing: new(uint32(r.Balancing))}
	for _, broker := range tail.Brokers() {
		next := broker.Lifecycle
		if next.Failed = slices.Contains(r.Failed, broker.ID); next.Failed && next.ForRestart {
			next = image.Lifecycle{Failed: true}
		}
		if next != broker.Lifecycle {
			change.Nodes = append(change.Nodes,
				&metadatapb.NodeChange{Id: broker.ID, State: image.LifecycleProto(next)})
		}
	}
	return alterPlacement(tail, change)
}

// current returns the moves that are not stale.
func (r Moves) current(tail *image.Image) (moves []placement.Move) {
	if r.PlacementVersion != tail.PlacementVersion() {
		return nil
	}
	topic := tail.TopicByID(r.ID)
	for _, move := range r.Moves {
		now, found := topic.Partition(move.Partition.Index)
		then := move.Partition
		// The epoch does not change when a reassignment completes.
		if found && now.Epoch == then.Epoch && now.Group == then.Group && now.Witness == then.Witness &&
			slices.Equal(now.Replicas, then.Replicas) && slices.Equal(now.Removing, then.Removing) &&
			len(registeredOf(tail, move.To)) == len(move.To) {
			moves = append(moves, move)
		}
	}
	return moves
}

func moveReplicas(tail *image.Image, r Moves) (Plan, error) {
	change := &metadatapb.ReassignPartitions{Id: r.ID[:]}
	for _, move := range r.current(tail) {
		one := &metadatapb.Reassignment{Partition: move.Partition.Index, Brokers: move.To}
		if move.Kind == placement.Renewal {
			replica, _ := move.Partition.ReplicaOn(move.To[0])
			renewal := Reconfiguration{Group: move.Partition.Group, GivenUp: replica}
			if one = reconfiguration(tail, *move.Partition, renewal); one == nil {
				continue
			}
		} else {
			one.Reason = uint32(move.Reason)
		}
		change.Partitions = append(change.Partitions, one)
	}
	if len(change.Partitions) == 0 {
		return Plan{}, errStalePlan
	}
	kind := &metadatapb.Command_ReassignPartitions{ReassignPartitions: change}
	return finish(tail, &metadatapb.Command{Kind: kind}, nil, false)
}

func moveWitnesses(tail *image.Image, r Moves) (Plan, error) {
	change := &metadatapb.SeatWitnesses{Id: r.ID[:]}
	for _, move := range r.current(tail) {
		one := &metadatapb.Seat{Partition: move.Partition.Index, Dismiss: len(move.To) == 0}
		if len(move.To) > 0 {
			one.Broker = new(move.To[0])
		}
		change.Seats = append(change.Seats, one)
	}
	if len(change.Seats) == 0 {
		return Plan{}, errStalePlan
	}
	kind := &metadatapb.Command_SeatWitnesses{SeatWitnesses: change}
	return finish(tail, &metadatapb.Command{Kind: kind}, nil, false)
}
