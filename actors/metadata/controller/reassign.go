package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// reassignPartition checks a reassignment as Kafka's controller does (KIP-455).
func reassignPartition(tail *image.Image, r ReassignPartition) (*metadatapb.Command, error) {
	topic := tail.Topic(r.Topic)
	if topic == nil {
		return nil, refuse(protocol.UnknownTopicOrPartition, "Unable to find a topic named %s.", r.Topic)
	}
	p, found := topic.Partition(r.Partition)
	if !found {
		return nil, refuse(protocol.UnknownTopicOrPartition, "Unable to find partition %s:%d.",
			r.Topic, r.Partition)
	}
	if r.Brokers == nil {
		if !p.Reassigning() || p.Cancelled() {
			return nil, refuse(protocol.NoReassignmentInProgress, "No partition reassignment is in progress.")
		}
		return manualReassignment(topic.ID, r), nil
	}
	if err := checkAssignment(tail, r.Brokers, 0); err != nil {
		return nil, err
	}
	if err := checkNotDraining(tail, r.Brokers, image.BrokersOf(p.Target())); err != nil {
		return nil, err
	}
	if !p.CanMove() {
		return nil, refuse(protocol.PolicyViolation,
			"Partition %s:%d has used up its replica ids.", r.Topic, p.Index)
	}
	if replicas := len(p.Original()); !r.AllowRFChange && len(r.Brokers) != replicas {
		return nil, refuse(protocol.InvalidReplicationFactor,
			"The replication factor is changed from %d to %d", replicas, len(r.Brokers))
	}
	return manualReassignment(topic.ID, r), nil
}

// manualReassignment pins the partition, so that the reconciler does not undo what a client has asked for.
func manualReassignment(id image.TopicID, r ReassignPartition) *metadatapb.Command {
	pinned := &metadatapb.Reassignment{Partition: r.Partition, Brokers: r.Brokers, Pin: true}
	all := &metadatapb.ReassignPartitions{Id: id[:], Partitions: []*metadatapb.Reassignment{pinned}}
	return &metadatapb.Command{Kind: &metadatapb.Command_ReassignPartitions{ReassignPartitions: all}}
}

// completeReassignment answers at once when the partition has these replicas already, since the leader of its
// group repeats the request until it has been confirmed. If the epoch or the target is not the current one,
// the reassignment has been changed meanwhile.
func completeReassignment(tail *image.Image, r CompleteReassignment) (Plan, error) {
	topic := tail.TopicByID(r.ID)
	p, found := topic.Partition(r.Partition)
	if !found {
		return Plan{}, refuse(protocol.UnknownTopicOrPartition, "Unable to find partition %s:%d.",
			r.ID, r.Partition)
	}
	if r.Epoch != p.Epoch || !sameReplicas(p.Target(), r.Target) {
		return Plan{}, refuse(protocol.NoReassignmentInProgress,
			"Partition %s:%d is to have other replicas meanwhile.", topic.Name, r.Partition)
	}
	if !p.Reassigning() {
		done := image.ReassignmentCompleted{Topic: topic, Partition: r.Partition}
		return Plan{Next: tail, Event: done}, nil
	}
	return finish(tail, &metadatapb.Command{Kind: &metadatapb.Command_CompleteReassignment{
		CompleteReassignment: completion(r),
	}}, nil, false)
}

func completion(r CompleteReassignment) *metadatapb.CompleteReassignment {
	complete := &metadatapb.CompleteReassignment{Id: r.ID[:], Partition: r.Partition, Epoch: r.Epoch}
	for _, replica := range r.Target {
		complete.Target = append(complete.Target, uint64(replica))
	}
	return complete
}

func sameReplicas(a, b []image.ReplicaID) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
