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
	// Avoid is a broker that is being drained, or NoBroker. Only controllers of older versions need it, which
	// have no reconciler and assign witnesses when they get this request.
	Avoid int32
}

// LeftWitnesses lists dismissed witnesses that have been removed from the Raft group of a partition. If
// Failed is set, it instead lists witnesses that have failed permanently and are to be replaced.
type LeftWitnesses struct {
	Partition int32
	Replicas  []image.ReplicaID
	Failed    bool
}

// WitnessesAllowed reports whether partitions may have witnesses: every broker has to support them.
func WitnessesAllowed(i *image.Image) bool { return i.Reads(image.WitnessFormat) }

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
	if !WitnessesAllowed(tail) {
		return
	}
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
	if r.Avoid != NoBroker {
		encoded.Avoid = &r.Avoid
	}
	for _, one := range r.Left {
		left := &metadatapb.Seat{Partition: one.Partition, Left: numbersOf(one.Replicas), Dismiss: one.Failed}
		encoded.Left = append(encoded.Left, left)
	}
	return encoded
}

func decodeAssignWitnesses(encoded *metadatapb.SeatWitnessesRequest) (any, error) {
	id, err := decodeID(encoded.GetId())
	r := AssignWitnesses{ID: id, Avoid: NoBroker}
	if encoded.Avoid != nil {
		r.Avoid = encoded.GetAvoid()
	}
	for _, one := range encoded.GetLeft() {
		r.Left = append(r.Left, LeftWitnesses{
			Partition: one.GetPartition(), Replicas: replicasOf(one.GetLeft()), Failed: one.GetDismiss(),
		})
	}
	return r, err
}
