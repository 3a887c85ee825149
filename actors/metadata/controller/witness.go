package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// AssignWitnesses drops the dismissed witnesses of a topic that have left their groups, and dismisses those
// that have failed (see image/witness.go). The reconciler then assigns the missing ones. The request may be
// sent at any time.
type AssignWitnesses struct {
	ID   image.TopicID
	Left []LeftWitnesses
}

// LeftWitnesses lists dismissed witnesses that have been removed from the Raft group of a partition. If
// Failed is set, it instead lists witnesses that have failed permanently and are to be replaced.
type LeftWitnesses struct {
	Partition int32
	Replicas  []image.ReplicaID
	Failed    bool
}

func releaseWitnesses(tail *image.Image, r AssignWitnesses) (Plan, error) {
	topic := tail.TopicByID(r.ID)
	if topic == nil {
		return Plan{}, refuse(protocol.UnknownTopicID, "This server does not host this topic ID.")
	}
	command := &metadatapb.SeatWitnesses{Id: r.ID[:]}
	for _, partition := range topic.Partitions {
		if change := witnessChange(partition, r); change != nil {
			command.Seats = append(command.Seats, change)
		}
	}
	if len(command.Seats) == 0 {
		return Plan{Next: tail, Event: image.PartitionsReassigned{Topic: topic}}, nil
	}
	whole := &metadatapb.Command{Kind: &metadatapb.Command_SeatWitnesses{SeatWitnesses: command}}
	return finish(tail, whole, nil, false)
}

// witnessChange returns the change of a partition's witness, nil if there is none.
func witnessChange(partition image.Partition, r AssignWitnesses) *metadatapb.Seat {
	change := &metadatapb.Seat{Partition: partition.Index}
	for _, one := range r.Left {
		if one.Partition != partition.Index {
			continue
		}
		if one.Failed {
			change.Dismiss = change.Dismiss || slices.Contains(one.Replicas, partition.Witness)
			continue
		}
		for _, replica := range one.Replicas {
			if slices.Contains(partition.Dismissed, replica) {
				change.Left = append(change.Left, uint64(replica))
			}
		}
	}
	if !change.Dismiss && len(change.Left) == 0 {
		return nil
	}
	return change
}

// addWitnesses names a witness for each new partition with two replicas, if there is a third broker.
func (p *Planner) addWitnesses(tail *image.Image, partitions []*metadatapb.Assignment) {
	ring := p.ring(tail)
	for i, one := range partitions {
		if len(one.GetBrokers()) != image.ReplicasWithWitness {
			continue
		}
		if broker, found := ring.Witness(i, one.GetBrokers()); found {
			one.Witness = &broker
		}
	}
}

func encodeAssignWitnesses(r AssignWitnesses) *metadatapb.SeatWitnessesRequest {
	encoded := &metadatapb.SeatWitnessesRequest{Id: r.ID[:]}
	for _, one := range r.Left {
		left := &metadatapb.Seat{Partition: one.Partition, Left: numbersOf(one.Replicas), Dismiss: one.Failed}
		encoded.Left = append(encoded.Left, left)
	}
	return encoded
}

func decodeAssignWitnesses(encoded *metadatapb.SeatWitnessesRequest) (any, error) {
	id, err := decodeID(encoded.GetId())
	r := AssignWitnesses{ID: id}
	for _, one := range encoded.GetLeft() {
		r.Left = append(r.Left, LeftWitnesses{
			Partition: one.GetPartition(), Replicas: replicasOf(one.GetLeft()), Failed: one.GetDismiss(),
		})
	}
	return r, err
}
