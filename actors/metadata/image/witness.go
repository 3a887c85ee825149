package image

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/group"
)

// A partition with two replicas has a witness if there is a third broker for it. A witness is a Raft voter
// that stores no records (see raftactor/group), so that one replica keeps a quorum without the other. It is
// not among the Replicas, and is invisible to clients.
//
//	event                                         the witness
//	the replication factor changes                is dismissed
//	a replica is assigned to its broker           is dismissed: a broker hosts one voter of a group
//	the witness is to move to another broker      is dismissed, and a new one is assigned
//	its broker has lost its disk                  gets a new id, as replicas do
//	there are two replicas and no witness         is assigned by the reconciler
//
// A dismissed witness keeps running until the leader reports that it has left the group, because the quorum
// needs its vote while a replica is down.

// Witness reports whether the replica is a voter without data.
func (r ReplicaID) Witness() bool { return group.IsWitness(uint64(r)) }

func witnessOf(replica ReplicaID) ReplicaID { return ReplicaID(group.WitnessID(uint64(replica))) }

// Voters returns the target voters of the partition's group: the Target and the witness.
func (p Partition) Voters() []ReplicaID {
	if p.Witness == 0 {
		return p.Target()
	}
	return append(slices.Clone(p.Target()), p.Witness)
}

// Witnesses returns the witness and those that were dismissed.
func (p Partition) Witnesses() []ReplicaID {
	if p.Witness == 0 {
		return p.Dismissed
	}
	return append(slices.Clone(p.Dismissed), p.Witness)
}

// WitnessOn returns the current or dismissed witness that a broker has to host for the partition.
func (p Partition) WitnessOn(broker int32) (ReplicaID, bool) {
	if p.Witness != 0 && p.Witness.Broker() == broker {
		return p.Witness, true
	}
	return replicaOn(p.Dismissed, broker)
}

// dismiss moves the witness to Dismissed.
func (p *Partition) dismiss() {
	if p.Witness != 0 {
		p.Dismissed = append(slices.Clone(p.Dismissed), p.Witness)
		p.Witness = 0
	}
}

// keepWitness dismisses the witness unless target has two replicas, neither on the witness's broker.
func (p *Partition) keepWitness(target []ReplicaID) {
	if _, taken := replicaOn(target, p.Witness.Broker()); taken || len(target) != ReplicasWithWitness {
		p.dismiss()
	}
}

// ReplicasWithWitness is the number of replicas that needs a witness: a single replica has no other to agree
// with, and three or more can do without one of them.
const ReplicasWithWitness = 2

// NeedsWitness reports whether the partition should get a witness now. It gets none during a reassignment.
func (p Partition) NeedsWitness() bool {
	return p.Witness == 0 && !p.Reassigning() && len(p.Replicas) == ReplicasWithWitness
}

// assignWitnesses gives partitions of a topic new witnesses, and drops those that have left their groups.
func (i *Image) assignWitnesses(c *metadatapb.SeatWitnesses) (Event, error) {
	topic, err := i.existing(c.GetId())
	if err != nil {
		return nil, err
	}
	changed := *topic
	changed.Partitions = slices.Clone(topic.Partitions)
	touched := make([]int32, 0, len(c.GetSeats()))
	for _, seat := range c.GetSeats() {
		p, found := changed.Partition(seat.GetPartition())
		if !found || slices.Contains(touched, p.Index) {
			return nil, conflict("no partition %d of topic %s, or twice", seat.GetPartition(), topic.Name)
		}
		p.Dismissed = subtract(p.Dismissed, idsFrom(seat.GetLeft()))
		if seat.GetDismiss() {
			p.dismiss()
		}
		if seat.Broker != nil {
			if err := i.assignWitness(&p, seat.GetBroker()); err != nil {
				return nil, err
			}
		}
		if p.Witness != topic.Partitions[p.Index].Witness {
			p.Epoch = i.epoch()
		}
		changed.Partitions[p.Index] = p
		touched = append(touched, p.Index)
	}
	i.putTopic(&changed)
	return PartitionsReassigned{Topic: &changed, Partitions: touched}, nil
}

func (i *Image) assignWitness(p *Partition, id int32) error {
	broker := i.brokers[id]
	_, replica := p.ReplicaOn(id)
	_, witness := p.WitnessOn(id)
	if broker == nil || replica || witness || p.Reassigning() || len(p.Replicas) != ReplicasWithWitness {
		return conflict("broker %d cannot take the witness of partition %d beside %x", id, p.Index, p.Replicas)
	}
	fresh, err := p.allocateReplica(broker)
	if err != nil {
		return err
	}
	p.dismiss()
	p.Witness = witnessOf(fresh)
	return nil
}

// addInitialWitness adds the witness that an assignment names to the initial voters of a new partition.
func (i *Image) addInitialWitness(p *Partition, assignment *metadatapb.Assignment) error {
	if assignment.Witness == nil {
		return nil
	}
	broker := i.brokers[assignment.GetWitness()]
	_, taken := p.ReplicaOn(assignment.GetWitness())
	if broker == nil || taken || len(p.Replicas) != ReplicasWithWitness {
		return conflict("broker %d cannot take a witness beside %x", assignment.GetWitness(), p.Replicas)
	}
	p.Witness = witnessOf(broker.Replica())
	p.Founders = p.Voters()
	return nil
}

// replaceWitness gives the witness on a broker that has lost its disk an id that was never used. One that was
// dismissed has nothing left to do there.
func (p *Partition) replaceWitness(broker *Broker) (changed bool, err error) {
	old, here := p.WitnessOn(broker.ID)
	if !here {
		return false, nil
	}
	if old != p.Witness {
		p.Dismissed = subtract(p.Dismissed, []ReplicaID{old})
		return true, nil
	}
	fresh, err := p.allocateReplica(broker)
	p.Witness = witnessOf(fresh)
	return true, err
}

// malformedWitness reports whether a partition breaks a rule about witnesses.
func (p Partition) malformedWitness() bool {
	if p.Witness != 0 {
		_, taken := p.ReplicaOn(p.Witness.Broker())
		if taken || !p.Witness.Witness() || p.Witness.Addition() >= p.NextAddition {
			return true
		}
	}
	return twice(p.Dismissed) || slices.Contains(p.Dismissed, p.Witness) ||
		slices.ContainsFunc(p.Dismissed, func(one ReplicaID) bool { return !one.Witness() }) ||
		slices.ContainsFunc(p.Replicas, ReplicaID.Witness)
}
