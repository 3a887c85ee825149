package controller

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/protocol"
)

// placeTopic decides which brokers hold the partitions of a new topic.
func (p *Planner) placeTopic(tail *image.Image, r CreateTopic) ([]*metadatapb.Assignment, error) {
	if len(r.Assignments) > 0 {
		return manualAssignment(tail, r)
	}
	if r.ReplicationFactor < FromDefault || r.ReplicationFactor == 0 {
		return nil, refuse(protocol.InvalidReplicationFactor,
			"Replication factor must be larger than 0, or -1 to use the default value.")
	}
	if r.Partitions < FromDefault || r.Partitions == 0 {
		return nil, refuse(protocol.InvalidPartitions,
			"Number of partitions was set to an invalid non-positive value.")
	}
	layers := p.layers(tail)
	partitions, replicas := int64(r.Partitions), int64(r.ReplicationFactor)
	if partitions == FromDefault {
		partitions = layers.BrokerInt(kafkaconfig.NumPartitions)
	}
	if replicas == FromDefault {
		replicas = layers.BrokerInt(kafkaconfig.DefaultReplicationFactor)
	}
	if partitions > MaxPartitions {
		return nil, refuse(protocol.PolicyViolation, "Excessively large number of partitions per request.")
	}
	topic := &image.Topic{Name: r.Name, Configs: image.Configs{}}
	if racks := r.Configs[kafkaconfig.LeaderRacks]; racks != nil {
		topic.Configs[kafkaconfig.LeaderRacks] = *racks
	}
	return p.place(tail, topic, int(partitions), int(replicas))
}

// placeMore assigns brokers to the new partitions of a topic. Their replication factor is the size of
// partition 0's target assignment. Kafka uses its current replica count, which is larger during a
// reassignment.
func (p *Planner) placeMore(tail *image.Image, t *image.Topic, r CreatePartitions,
) ([]*metadatapb.Assignment, error) {
	replicas, current := len(t.Partitions[0].Target()), len(t.Partitions)
	if !r.Assigned {
		return p.place(tail, t, int(r.Count)-current, replicas)
	}
	assignments := make([]*metadatapb.Assignment, 0, len(r.Assignments))
	for _, brokers := range r.Assignments {
		one, err := manualPartition(tail, brokers, replicas)
		if err != nil {
			return nil, err
		}
		assignments = append(assignments, one)
	}
	return assignments, nil
}

// manualAssignment validates the replica assignment given in a request.
func manualAssignment(tail *image.Image, r CreateTopic) ([]*metadatapb.Assignment, error) {
	if r.ReplicationFactor != FromDefault {
		return nil, refuse(protocol.InvalidRequest,
			"A manual partition assignment was specified, but replication factor was not set to -1.")
	}
	if r.Partitions != FromDefault {
		return nil, refuse(protocol.InvalidRequest,
			"A manual partition assignment was specified, but numPartitions was not set to -1.")
	}
	if len(r.Assignments) > MaxPartitions {
		return nil, refuse(protocol.PolicyViolation, "Excessively large number of partitions per request.")
	}
	byPartition := make(map[int32]*metadatapb.Assignment, len(r.Assignments))
	replicas := 0 // any number for the first
	for _, assignment := range r.Assignments {
		if _, twice := byPartition[assignment.Partition]; twice {
			return nil, refuse(protocol.InvalidReplicaAssignment,
				"Found multiple manual partition assignments for partition %d", assignment.Partition)
		}
		one, err := manualPartition(tail, assignment.Brokers, replicas)
		if err != nil {
			return nil, err
		}
		replicas = len(assignment.Brokers)
		byPartition[assignment.Partition] = one
	}
	return consecutive(byPartition)
}

// consecutive lists assignments by partition, which must be numbered 0, 1, 2 and so on.
func consecutive(byPartition map[int32]*metadatapb.Assignment) ([]*metadatapb.Assignment, error) {
	assignments := make([]*metadatapb.Assignment, len(byPartition))
	for i := range assignments {
		one, found := byPartition[int32(i)]
		if !found {
			return nil, refuse(protocol.InvalidReplicaAssignment,
				"partitions should be a consecutive 0-based integer sequence")
		}
		assignments[i] = one
	}
	return assignments, nil
}

// checkAssignment checks the brokers of one partition; replicas is how many there must be, 0 for any.
func checkAssignment(tail *image.Image, brokers []int32, replicas int) error {
	if len(brokers) == 0 {
		return refuse(protocol.InvalidReplicaAssignment,
			"The manual partition assignment includes an empty replica list.")
	}
	sorted := slices.Sorted(slices.Values(brokers))
	for i, broker := range sorted {
		if tail.Broker(broker) == nil {
			return refuse(protocol.InvalidReplicaAssignment, "The manual partition assignment includes "+
				"broker %d, but no such broker is registered.", broker)
		}
		if i > 0 && sorted[i-1] == broker {
			return refuse(protocol.InvalidReplicaAssignment, "The manual partition assignment includes "+
				"the broker %d more than once.", broker)
		}
	}
	if replicas > 0 && len(brokers) != replicas {
		return refuse(protocol.InvalidReplicaAssignment, "The manual partition assignment includes "+
			"a partition with %d replica(s), but this is not consistent with previous partitions, "+
			"which have %d replica(s).", len(brokers), replicas)
	}
	return nil
}

// checkNotDraining rejects an assignment that gives a draining broker a replica which is not among held.
func checkNotDraining(tail *image.Image, brokers, held []int32) error {
	for _, broker := range brokers {
		if tail.StateOf(broker) == image.Draining && !slices.Contains(held, broker) {
			return refuse(protocol.InvalidReplicaAssignment, "The manual partition assignment includes "+
				"broker %d, which is being removed from the cluster.", broker)
		}
	}
	return nil
}

// manualPartition returns a new partition on the brokers that a client has chosen.
func manualPartition(tail *image.Image, brokers []int32, replicas int) (*metadatapb.Assignment, error) {
	err := cmp.Or(checkAssignment(tail, brokers, replicas), checkNotDraining(tail, brokers, nil))
	return &metadatapb.Assignment{Brokers: brokers, Pinned: true}, err
}

// ring returns the brokers that can take new partitions.
func (p *Planner) ring(tail *image.Image) *placement.Ring {
	return placement.NewRing(tail, p.observe)
}

// place chooses the brokers of new partitions of a topic, of which it needs only the configs.
func (p *Planner) place(tail *image.Image, topic *image.Topic, count, replicas int,
) ([]*metadatapb.Assignment, error) {
	const unable = "Unable to replicate the partition %d time(s): "
	ring := p.ring(tail)
	switch registered := len(tail.Brokers()); {
	case !ring.HasLeader():
		return nil, refuse(protocol.InvalidReplicationFactor, unable+"All brokers are currently fenced.", replicas)
	case replicas > registered:
		return nil, refuse(protocol.InvalidReplicationFactor, unable+
			"The target replication factor of %d cannot be reached because only %d broker(s) are registered.",
			replicas, replicas, registered)
	case replicas > ring.Len():
		return nil, refuse(protocol.InvalidReplicationFactor, unable+
			"Only %d broker(s) remain, because the others are being removed from the cluster.", replicas, ring.Len())
	}
	ring.PreferRacks(kafkaconfig.LeaderRacksOf(p.layers(tail), topic))
	assignments := make([]*metadatapb.Assignment, count)
	for i, brokers := range ring.Place(count, replicas) {
		assignments[i] = &metadatapb.Assignment{Brokers: brokers}
	}
	return assignments, nil
}
