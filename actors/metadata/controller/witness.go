package controller

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// AssignWitnesses assigns the missing witnesses of a topic's partitions (see image/witness.go), and drops
// dismissed witnesses that have left their groups. It may be sent at any time, and usually changes nothing.
type AssignWitnesses struct {
	ID    image.TopicID
	Left  []LeftWitnesses
	Avoid int32 // a broker being drained, which must host no witness; or NoBroker
}

// LeftWitnesses lists dismissed witnesses that have been removed from the Raft group of a partition. If
// Failed is set, it instead lists witnesses that have failed permanently and are to be replaced.
type LeftWitnesses struct {
	Partition int32
	Replicas  []image.ReplicaID
	Failed    bool
}

// witnessFormat is the first metadata format that has witnesses: see features.Format.
const witnessFormat = 2

// WitnessesAllowed reports whether partitions may have witnesses: every broker has to support them.
func WitnessesAllowed(i *image.Image) bool { return i.Reads(witnessFormat) }

func (p *Planner) assignWitnesses(tail *image.Image, r AssignWitnesses) (Plan, error) {
	topic := tail.TopicByID(r.ID)
	if topic == nil {
		return Plan{}, refuse(protocol.UnknownTopicID, "This server does not host this topic ID.")
	}
	command := &metadatapb.SeatWitnesses{Id: r.ID[:]}
	for _, partition := range topic.Partitions {
		if change := p.witnessChange(tail, partition, r); change != nil {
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
func (p *Planner) witnessChange(
	tail *image.Image, partition image.Partition, r AssignWitnesses,
) *metadatapb.Seat {
	change := &metadatapb.Seat{Partition: partition.Index}
	failed := false
	for _, one := range r.Left {
		if one.Partition != partition.Index {
			continue
		}
		if one.Failed {
			failed = failed || slices.Contains(one.Replicas, partition.Witness)
			continue
		}
		for _, replica := range one.Replicas {
			if slices.Contains(partition.Dismissed, replica) {
				change.Left = append(change.Left, uint64(replica))
			}
		}
	}
	leaves := partition.Witness != 0 &&
		(failed || partition.Witness.Broker() == r.Avoid || tail.Broker(partition.Witness.Broker()) == nil)
	if (partition.NeedsWitness() || leaves) && !partition.Reassigning() && WitnessesAllowed(tail) {
		taken := slices.Concat(partition.Brokers(), image.BrokersOf(partition.Dismissed), []int32{r.Avoid})
		if partition.Witness != 0 {
			taken = append(taken, partition.Witness.Broker())
		}
		if broker, found := p.pickWitness(tail, taken, partition.Brokers(), int(partition.Group)); found {
			change.Broker = &broker
		}
	}
	change.Dismiss = leaves && change.Broker == nil
	if change.Broker == nil && !change.Dismiss && len(change.Left) == 0 {
		return nil
	}
	return change
}

// addWitnesses names a witness for each new partition with two replicas, if there is a third broker.
func (p *Planner) addWitnesses(tail *image.Image, partitions []*metadatapb.Assignment) {
	if !WitnessesAllowed(tail) {
		return
	}
	for i, one := range partitions {
		if len(one.GetBrokers()) != image.ReplicasWithWitness {
			continue
		}
		turn := int(tail.NextGroup()) + i
		if broker, found := p.pickWitness(tail, one.GetBrokers(), one.GetBrokers(), turn); found {
			one.Witness = &broker
		}
	}
}

// pickWitness chooses a running broker that is not in taken. It prefers one that shares no rack with the
// replicas, so that a rack failure costs only one of the three voters. turn rotates among equally good
// brokers.
func (p *Planner) pickWitness(tail *image.Image, taken, replicas []int32, turn int) (int32, bool) {
	racks := racksOf(tail, replicas)
	var free []*image.Broker
	for _, broker := range tail.Brokers() {
		if p.available(broker.ID, broker) && !slices.Contains(taken, broker.ID) {
			free = append(free, broker)
		}
	}
	if len(free) == 0 {
		return 0, false
	}
	slices.SortStableFunc(free, func(a, b *image.Broker) int {
		return cmp.Compare(racks[a.Rack], racks[b.Rack])
	})
	best := 1
	for best < len(free) && racks[free[best].Rack] == racks[free[0].Rack] {
		best++
	}
	return free[turn%best].ID, true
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
