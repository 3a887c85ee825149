package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// NoBroker is the broker id that means "none".
const NoBroker int32 = -1

// QuorumCheck holds what is known about a partition that may have lost its Raft quorum. Its methods decide
// whether the partition needs unclean recovery, and whether a disk is safe to replace. See
// actors/partition/replicamanager/unclean_recovery.go for the whole procedure.
type QuorumCheck struct {
	Image     *image.Image
	Partition image.Partition
	States    []group.ReplicaState    // the states of the reachable replicas
	Alive     func(broker int32) bool // whether the broker runs on its registered directory

	// ForceRemoved is a broker that an operator removes even at the cost of data loss. If it is NoBroker,
	// the partition gets a new Raft group only if no acknowledged record is lost. Gone is true if that
	// broker has been unreachable for so long that it is not expected back.
	ForceRemoved int32
	Gone         bool

	// Stalled is the replica of the checking node if it is salvaged and has waited in vain for a leader. Only
	// such a replica asks for the recovery after a salvage, since an election may be under way before.
	Stalled image.ReplicaID
}

// RecoveryPlan is the decision about one partition. If its Reconfiguration neither sets NewGroup nor names
// a replica that is lost or given up, nothing is to change.
type RecoveryPlan struct {
	Reconfiguration
	Waits []int32 // brokers that must respond before a decision is possible
	// NeedsOperator is true if the quorum is certainly lost and the remaining replicas may lack
	// acknowledged records. The partition recovers only if an operator force-removes one of its brokers.
	NeedsOperator bool
}

// PlanRecovery decides whether the partition gets a new Raft group, and which replicas seed it. The Raft
// rules are in group.PlanRecovery. This method adds which members count as permanently lost:
//
//	a member that has not responded               counts as lost
//	its broker has a new disk, or was removed     yes
//	its broker was or is being force-removed      as long as the broker is unreachable
//	its broker runs, and has a newer replica      yes
//	a witness on its broker responded instead     yes: the replica has not started and has no state
//	any other member                              no: the recovery waits for it
//
// Until Gone is set, the recovery also waits for the force-removed broker, unless the other replicas have
// every acknowledged record.
func (i *QuorumCheck) PlanRecovery() RecoveryPlan {
	p := &i.Partition
	j := RecoveryPlan{Reconfiguration: Reconfiguration{Partition: p.Index, Group: p.Group}}
	leaver, leaverHasReplica := p.ReplicaOn(i.ForceRemoved)
	leaverIsDown := i.ForceRemoved != NoBroker && !i.Alive(i.ForceRemoved)
	if leaverHasReplica && leaverIsDown && i.Gone && slices.Contains(p.Removing, leaver) &&
		!slices.Contains(p.Lost, leaver) {
		j.Lost = []image.ReplicaID{leaver}
	}
	members := slices.Concat(p.Replicas, p.Witnesses())
	result := group.PlanRecovery(i.States, numbersOf(members), func(id uint64) bool {
		replica := replicaIDOf(id)
		return planted.GiveUpLiving || i.isLost(id) || leaverIsDown && replica.Broker() == i.ForceRemoved
	})
	switch {
	case result.HasQuorum && i.isRewritten(i.Stalled):
		j.GivenUp = i.Stalled // It has believed itself alone, and is copied from the others.
	case result.HasQuorum:
	case len(result.WaitFor) > 0:
		for _, id := range result.WaitFor {
			j.Waits = append(j.Waits, replicaIDOf(id).Broker())
		}
	case result.Salvaged && i.ForceRemoved == NoBroker:
		if i.Stalled != 0 { // Otherwise the recovery has to wait.
			j.NewGroup, j.Seeds, j.Unreachable = true, replicasOf(result.InitialVoters), i.unreachable()
			j.Unclean, j.Salvaged, j.Skips = true, true, result.Skips
		}
	case !result.Lossless && !leaverHasReplica && !leaverIsDown:
		// Recovery may lose records, and no operator has allowed that.
		j.NeedsOperator = true
	case !result.Lossless && leaverIsDown && !i.Gone:
		j.Waits = []int32{i.ForceRemoved}
	default:
		j.NewGroup, j.Seeds, j.Unreachable = true, replicasOf(result.InitialVoters), i.unreachable()
		j.Unclean, j.Salvaged = !result.Lossless, result.Salvaged
		j.Skips = j.Unclean && (result.Skips || !j.Salvaged)
	}
	return j
}

func (i *QuorumCheck) isRewritten(replica image.ReplicaID) bool {
	return slices.ContainsFunc(i.States, func(s group.ReplicaState) bool {
		return s.Replica == uint64(replica) && s.IsRewritten()
	})
}

// CanReplaceDisk reports whether the other replicas have every acknowledged record, so that the data on a
// broker's old disk is not needed. waits lists the brokers that must respond before that is known.
//
//	the other replicas                          the old disk
//	can elect a leader                          is not needed: the leader has every record
//	intersect every quorum that could commit    is not needed: the most up-to-date one has every record
//	have not all responded                      may be needed, until they have
//	otherwise                                   may hold the last copy of some records
//
// The check does not wait for a force-removed replica whose broker is unavailable. Otherwise two brokers
// that have both lost their disks would wait for each other, whatever the operator does.
func (i *QuorumCheck) CanReplaceDisk(broker int32) (safe bool, waits []int32) {
	others := slices.DeleteFunc(slices.Clone(i.States), func(s group.ReplicaState) bool {
		return replicaIDOf(s.Replica).Broker() == broker
	})
	members := slices.Concat(i.Partition.Replicas, i.Partition.Witnesses())
	result := group.PlanRecovery(others, numbersOf(members), func(id uint64) bool {
		return replicaIDOf(id).Broker() == broker || i.isLost(id)
	})
	if result.HasQuorum {
		return true, nil
	}
	for _, id := range result.WaitFor {
		waits = append(waits, replicaIDOf(id).Broker())
	}
	return result.Lossless && len(waits) == 0, waits
}

// PlanGiveUp decides what becomes of a replica whose disk an operator gives up. With force the operator
// accepts the loss of acknowledged records.
//
//	the other replicas                        without force      with force
//	can elect a leader                        a new id           the same
//	have every record, and no quorum          a new group        the same
//	lack one on a broker that does not run    waits              the same
//	lack one that is offline too              waits              a new id; the other's disk decides the rest
//	may lack records                          NeedsOperator      a new group that skips, and a report of loss
func (i *QuorumCheck) PlanGiveUp(replica image.ReplicaID, force bool) RecoveryPlan {
	p := &i.Partition
	j := RecoveryPlan{Reconfiguration: Reconfiguration{Partition: p.Index, Group: p.Group}}
	members := slices.Concat(p.Replicas, p.Witnesses())
	result := group.PlanRecovery(i.States, numbersOf(members), func(id uint64) bool {
		return id == uint64(replica) || i.isLost(id)
	})
	isAway := func(id uint64) bool { return !i.Alive(replicaIDOf(id).Broker()) }
	switch {
	case result.HasQuorum, force && len(result.WaitFor) > 0 && !slices.ContainsFunc(result.WaitFor, isAway):
		j.GivenUp = replica
	case len(result.WaitFor) > 0:
		for _, id := range result.WaitFor {
			j.Waits = append(j.Waits, replicaIDOf(id).Broker())
		}
	case !result.Lossless && !force:
		j.NeedsOperator = true
	default:
		j.GivenUp, j.NewGroup, j.Seeds = replica, true, replicasOf(result.InitialVoters)
		j.Unreachable, j.Unclean, j.Skips = i.unreachable(), !result.Lossless, !result.Lossless
	}
	return j
}

// isLost reports whether a member that has not responded never will.
func (i *QuorumCheck) isLost(id uint64) bool {
	return i.diskLost(replicaIDOf(id)) || i.renewed(id) || i.notStarted(id) || i.declaredLost(id) ||
		i.hasLeft(id)
}

// hasLeft reports whether a member is no longer assigned. A replica that has lost the end of its log may
// still count on it.
func (i *QuorumCheck) hasLeft(id uint64) bool {
	isSalvaged := slices.ContainsFunc(i.States, func(s group.ReplicaState) bool { return s.Abstains })
	members := slices.Concat(i.Partition.Replicas, i.Partition.Witnesses())
	return isSalvaged && !slices.Contains(members, image.ReplicaID(id))
}

// renewed reports whether a broker that runs has a newer replica in the place of a member.
func (i *QuorumCheck) renewed(id uint64) bool {
	old := replicaIDOf(id)
	newer, has := i.Partition.ReplicaOn(old.Broker())
	return !group.IsWitness(id) && has && newer.Addition() > old.Addition() && i.Alive(old.Broker())
}

// replicaIDOf returns a member's Raft id without the witness bit. A witness has a broker and a disk like
// any replica.
func replicaIDOf(id uint64) image.ReplicaID { return image.ReplicaID(id &^ group.WitnessID(0)) }

// diskLost reports whether the disk of a replica is certainly gone: its broker is unregistered or has a new
// disk.
func (i *QuorumCheck) diskLost(replica image.ReplicaID) bool {
	broker := i.Image.Broker(replica.Broker())
	return broker == nil || broker.Incarnation != replica.Incarnation()
}

// declaredLost reports whether an operator has force-removed a member whose broker is still unavailable.
func (i *QuorumCheck) declaredLost(id uint64) bool {
	lost := slices.ContainsFunc(i.Partition.Lost, func(one image.ReplicaID) bool { return lostWith(id, one) })
	return lost && !i.Alive(replicaIDOf(id).Broker())
}

// lostWith reports whether member id is lost together with replica lost. It is if it is that replica, or an
// earlier witness on the same disk, for which the recovery might otherwise wait.
func lostWith(id uint64, lost image.ReplicaID) bool {
	member := replicaIDOf(id)
	return member == lost || group.IsWitness(id) && member.Broker() == lost.Broker() &&
		member.Incarnation() == lost.Incarnation()
}

// notStarted reports whether a replica has yet to start because its broker still hosts a witness of the
// group. Only a leader can remove the witness, so a leaderless group would wait for that replica forever.
func (i *QuorumCheck) notStarted(id uint64) bool {
	return !group.IsWitness(id) && slices.ContainsFunc(i.States, func(s group.ReplicaState) bool {
		return s.Witness && replicaIDOf(s.Replica).Broker() == replicaIDOf(id).Broker()
	})
}

// unreachable returns the unavailable brokers that have not responded and whose disks are not known to be
// lost.
func (i *QuorumCheck) unreachable() (brokers []int32) {
	for _, replica := range i.Partition.Replicas {
		heard := slices.ContainsFunc(i.States, func(s group.ReplicaState) bool {
			return s.Replica == uint64(replica)
		})
		if !heard && !i.diskLost(replica) && !i.Alive(replica.Broker()) {
			brokers = append(brokers, replica.Broker())
		}
	}
	return brokers
}
