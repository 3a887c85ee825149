package image

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// ReplicaID is the Raft id of one broker's replica of one group, on one data directory. A broker that has
// lost its disk gets ids that were never used, so that it cannot contradict votes and acknowledgements that
// it has forgotten.
//
//	| witness 1 bit | broker 31 bits | addition 16 bits | incarnation 16 bits |
//
// The incarnation says how many data directories the broker has had. The addition is 0 for a replica that
// its group began with; one that comes later gets the next number of its partition.
type ReplicaID uint64

// The largest parts of a replica id.
const (
	maxIncarnation = 1<<16 - 1
	maxAddition    = 1<<16 - 1
)

// NewReplicaID joins a broker id and an incarnation, which starts at 1. The addition is 0.
func NewReplicaID(broker int32, incarnation uint32) ReplicaID {
	return ReplicaID(uint64(uint32(broker))<<32 | uint64(incarnation&maxIncarnation))
}

// Broker returns the broker's id.
func (r ReplicaID) Broker() int32 { return int32(uint64(r) >> 32 & math.MaxInt32) }

// Addition returns the sequence number, from 1, of a replica that was added to an existing group. It is 0
// for an initial voter.
func (r ReplicaID) Addition() uint16 { return uint16(uint64(r) >> 16) }

// Incarnation returns how many data directories the broker has had, this one included.
func (r ReplicaID) Incarnation() uint32 { return uint32(r) & maxIncarnation }

// Founder reports whether the replica is an initial voter of its group. Any other replica starts without
// knowing the voters, and learns everything from the leader.
func (r ReplicaID) Founder() bool { return r.Addition() == 0 }

// WithAddition returns the id with another addition.
func (r ReplicaID) WithAddition(addition uint16) ReplicaID {
	return r&^(maxAddition<<16) | ReplicaID(addition)<<16
}

// Partition is one partition of a topic. It is immutable.
//
// During a reassignment, Replicas lists the target replicas in order, followed by those being removed.
// Invariants: no broker has two of the Replicas; Adding and Removing are disjoint subsets of Replicas;
// Aborted and Lost are subsets of Removing.
type Partition struct {
	Index    int32
	Group    wal.GroupID
	Replicas []ReplicaID // the preferred leader first
	Founders []ReplicaID // the group's initial voters, with any witness last
	Adding   []ReplicaID // the replicas that the current reassignment adds
	Removing []ReplicaID // the replicas that it removes
	Aborted  []ReplicaID // those of Removing that a cancelled reassignment had added
	Lost     []ReplicaID // those of Removing that will never come back

	Witness   ReplicaID   // a voter without data, on none of the brokers above; 0: none
	Dismissed []ReplicaID // earlier witnesses that may still be voters

	NextAddition uint16 // the Addition of the next new replica; at least 1

	// Epoch is the image version at which the target voters, or their order, were last set. It is 0 for the
	// assignment that the partition was created with, and for all changes before PlacementFormat.
	Epoch  uint64
	Pinned bool   // a client chose the brokers, so only a repair or a drain moves the replicas
	Reason Reason // why the partition is being reassigned
	// DesiredReplicas is the replication factor that an operator has asked the partition to grow to. It is 0
	// again once that is reached, or a client has reassigned the partition.
	DesiredReplicas int32

	// Former lists the partition's earlier Raft groups, the newest first: see unclean_recovery.go.
	Former []wal.GroupID
	// Skips says that Group leaves out the offsets that the lost entries of its predecessor may have had.
	Skips bool
	// BaseTerm is 0 unless the topic was created as a copy of another one: see terms.go.
	BaseTerm uint64
	// Truncation is the last one of the partition, or nil.
	Truncation *Truncation
}

// Brokers returns the brokers that hold the partition, the preferred leader first.
func (p Partition) Brokers() []int32 { return BrokersOf(p.Replicas) }

// BrokersOf returns the brokers of replicas, in the same order.
func BrokersOf(replicas []ReplicaID) []int32 {
	brokers := make([]int32, len(replicas))
	for i, replica := range replicas {
		brokers[i] = replica.Broker()
	}
	return brokers
}

// ReplicaOn returns the replica of a broker.
func (p Partition) ReplicaOn(broker int32) (ReplicaID, bool) {
	return replicaOn(p.Replicas, broker)
}

func replicaOn(replicas []ReplicaID, broker int32) (ReplicaID, bool) {
	for _, replica := range replicas {
		if replica.Broker() == broker {
			return replica, true
		}
	}
	return 0, false
}

// Target returns the replicas that the partition has after its reassignment: all except those being
// removed.
func (p Partition) Target() []ReplicaID {
	if len(p.Removing) == 0 {
		return p.Replicas
	}
	return subtract(p.Replicas, p.Removing)
}

// Reassigning reports whether replicas are being added or removed.
func (p Partition) Reassigning() bool { return len(p.Adding) > 0 || len(p.Removing) > 0 }

// Cancelled reports whether a reassignment has been cancelled, and only the replicas that it added remain to
// be removed.
func (p Partition) Cancelled() bool {
	return len(p.Adding) == 0 && len(p.Removing) > 0 && len(p.Removing) == len(p.Aborted)
}

// Preferred returns the preferred leader.
func (p Partition) Preferred() ReplicaID { return p.Target()[0] }

// Original returns the replicas that the partition had before the reassignment under way.
func (p Partition) Original() []ReplicaID {
	if !p.Reassigning() {
		return p.Replicas
	}
	return subtract(subtract(p.Replicas, p.Adding), p.Aborted)
}

// subtract returns the replicas that are not among others, in their order; nil if there are none.
func subtract(replicas, others []ReplicaID) []ReplicaID {
	var rest []ReplicaID
	for _, replica := range replicas {
		if !slices.Contains(others, replica) {
			rest = append(rest, replica)
		}
	}
	return rest
}

// allocateReplica returns a new replica id on broker, using up the partition's next addition.
func (p *Partition) allocateReplica(broker *Broker) (ReplicaID, error) {
	addition := max(p.NextAddition, 1)
	if addition == maxAddition {
		return 0, conflict("partition of group %d has had %d replicas", p.Group, maxAddition)
	}
	p.NextAddition = addition + 1
	return broker.Replica().WithAddition(addition), nil
}

// CanMove reports whether the partition has enough unused replica ids for a planned move. The last ids are
// kept for the replacement of disks.
func (p *Partition) CanMove() bool {
	const reserved = 1000
	return p.NextAddition < maxAddition-reserved
}
