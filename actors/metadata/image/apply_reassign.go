package image

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// reassignPartitions gives partitions of a topic other replicas, all of them or none.
func (i *Image) reassignPartitions(c *metadatapb.ReassignPartitions) (Event, error) {
	topic, err := i.existing(c.GetId())
	if err != nil {
		return nil, err
	}
	if len(c.GetPartitions()) == 0 {
		return nil, conflict("reassignment of no partition")
	}
	changed := *topic
	changed.Partitions = slices.Clone(topic.Partitions)
	touched := make([]int32, 0, len(c.GetPartitions()))
	var recovered []Refounded
	for _, one := range c.GetPartitions() {
		p, found := changed.Partition(one.GetPartition())
		if !found || slices.Contains(touched, p.Index) {
			return nil, conflict("no partition %d of topic %s, or twice", one.GetPartition(), topic.Name)
		}
		next, kept, err := i.changed(p, one, c.GetLost())
		if err != nil {
			return nil, err
		}
		if next.Group != p.Group && one.GetSuccession().GetTruncation() == nil {
			recovered = append(recovered, Refounded{Topic: topic.Name, Partition: p.Index, Kept: BrokersOf(kept)})
		}
		next.Epoch, next.Pinned = i.epoch(), p.Pinned || one.GetPin()
		if one.GetSuccession() == nil {
			next.Reason = Reason(one.GetReason())
		}
		if !next.Reassigning() {
			next.Reason = ByHand
		}
		if next.desire(p.DesiredReplicas); one.GetPin() {
			next.DesiredReplicas = 0
		}
		changed.Partitions[p.Index] = next
		touched = append(touched, p.Index)
	}
	i.putTopic(&changed)
	i.reportUnclean(topic.Name, c)
	return PartitionsReassigned{Topic: &changed, Partitions: touched, Refounded: recovered}, nil
}

// changed returns the new state of one partition and, if it gets a new Raft group, the replicas that seed
// the group.
func (i *Image) changed(
	p Partition, c *metadatapb.Reassignment, lost []int32,
) (next Partition, kept []ReplicaID, err error) {
	if c.GetSuccession() != nil {
		next, err = i.reconfigured(p, c)
		return next, idsFrom(c.GetSuccession().GetHeirs()), err
	}
	next, err = i.reassigned(p, c.GetBrokers(), lost)
	return next, p.seedsWithout(lost), err
}

// reassigned returns p with a reassignment to brokers in progress. An empty list cancels the current
// reassignment.
//
// Replicas on brokers that stay keep their ids. Replicas being removed remain in Replicas, even if they
// were still being added, because the Raft group may need their votes until its membership has changed.
func (i *Image) reassigned(p Partition, brokers, lost []int32) (Partition, error) {
	if len(brokers) == 0 {
		if !p.Reassigning() {
			return p, conflict("partition %d is not being reassigned", p.Index)
		}
		brokers = BrokersOf(subtract(p.Original(), p.Lost))
	}
	if len(brokers) == 0 {
		return p, conflict("partition %d without replicas", p.Index)
	}
	gone := p.gone(lost)
	if len(lost) > 0 && !p.hasQuorumWithout(gone) {
		return i.withNewGroup(p, BrokersOf(p.seedsWithout(lost)), brokers)
	}
	original := p.Original()
	target := make([]ReplicaID, 0, len(brokers))
	for _, id := range brokers {
		replica, held := p.ReplicaOn(id)
		if !held {
			broker := i.brokers[id]
			if broker == nil {
				return p, conflict("broker %d is not registered", id)
			}
			var err error
			if replica, err = p.allocateReplica(broker); err != nil {
				return p, err
			}
		}
		if slices.Contains(target, replica) {
			return p, conflict("broker %d holds a partition twice", id)
		}
		target = append(target, replica)
	}
	p.Adding = subtract(target, original)
	p.Removing = subtract(p.Replicas, target)
	p.Aborted = subtract(p.Removing, original)
	p.Lost = subtract(p.Removing, subtract(p.Removing, gone))
	p.Replicas = slices.Concat(target, p.Removing)
	p.keepWitness(target)
	return p, nil
}

// completeReassignment drops the replicas that have left the group of a partition. The target says which
// members the group has, so that the report about an earlier reassignment does not end a later one.
func (i *Image) completeReassignment(c *metadatapb.CompleteReassignment) (Event, error) {
	topic, err := i.existing(c.GetId())
	if err != nil {
		return nil, err
	}
	p, found := topic.Partition(c.GetPartition())
	if !found || !p.Reassigning() {
		return nil, conflict("partition %d of topic %s is not being reassigned", c.GetPartition(), topic.Name)
	}
	target := p.Target()
	if !sameMembers(target, c.GetTarget()) {
		return nil, conflict("partition %d of topic %s shall have the replicas %x, not %x",
			p.Index, topic.Name, target, c.GetTarget())
	}
	changed := *topic
	changed.Partitions = slices.Clone(topic.Partitions)
	p.Replicas, p.Adding, p.Removing, p.Aborted, p.Lost = target, nil, nil, nil, nil
	p.Reason = ByHand
	p.desire(p.DesiredReplicas)
	changed.Partitions[p.Index] = p
	i.putTopic(&changed)
	return ReassignmentCompleted{Topic: &changed, Partition: p.Index}, nil
}

func sameMembers(replicas []ReplicaID, ids []uint64) bool {
	if len(replicas) != len(ids) {
		return false
	}
	for _, replica := range replicas {
		if !slices.Contains(ids, uint64(replica)) {
			return false
		}
	}
	return true
}

// replaceReplicas gives every replica that a broker had on an earlier data directory an id that was never
// used, and returns the topics that this changes. The data of that directory is gone, so the new replicas
// must not vote as if they remembered it.
func (i *Image) replaceReplicas(broker *Broker) ([]*Topic, error) {
	var topics []*Topic
	for topic := range i.Topics() {
		changed := *topic
		for index, p := range topic.Partitions {
			renewed, err := p.replaceWitness(broker)
			if err != nil {
				return nil, err
			}
			old, here := p.ReplicaOn(broker.ID)
			switch {
			case here:
				if err := p.renew(old, broker); err != nil {
					return nil, err
				}
			case !renewed:
				continue
			}
			if &changed.Partitions[0] == &topic.Partitions[0] {
				changed.Partitions = slices.Clone(topic.Partitions)
			}
			p.Epoch = i.epoch()
			changed.Partitions[index] = p
		}
		if &changed.Partitions[0] != &topic.Partitions[0] {
			topics = append(topics, &changed)
		}
	}
	for _, changed := range topics {
		i.putTopic(changed)
	}
	return topics, nil
}

// renew gives a replica an id that was never used. Its broker starts it empty, and its group adds it as a
// learner before it removes the old one.
func (p *Partition) renew(old ReplicaID, broker *Broker) error {
	fresh, err := p.allocateReplica(broker)
	if err != nil {
		return err
	}
	for _, replicas := range []*[]ReplicaID{&p.Replicas, &p.Adding, &p.Removing, &p.Aborted, &p.Lost} {
		*replicas = substituted(*replicas, old, fresh)
	}
	return nil
}

// substituted returns the replicas with one of them replaced; the list itself if it is not among them.
func substituted(replicas []ReplicaID, old, fresh ReplicaID) []ReplicaID {
	at := slices.Index(replicas, old)
	if at < 0 {
		return replicas
	}
	replicas = slices.Clone(replicas)
	replicas[at] = fresh
	return replicas
}
