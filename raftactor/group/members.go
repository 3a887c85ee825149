package group

import (
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// members is what this replica knows about the members of its group: who they are, who they are to be, and in
// what condition their nodes are. It holds no other part.
//
// Each of connected, reachable, eligible and active includes the one before.
type members struct {
	Membership      // in force on this replica
	want       Want // the target
	group      wal.GroupID
	replica    uint64 // this one

	offline offlineReplicas
	ignored []uint64 // the result of stalledMembers; usually nil
	// needed is set when a witness has rejected a candidate, whose log only a stalled replica can complete.
	needed bool

	// See CoreConfig. Only nodeOf, alive and leaving are never nil.
	nodeOf                        func(replica uint64) int32
	alive, leaving, inMaintenance func(node int32) bool
	grade                         func(node int32) health.Grade
	probation, damage             func(group wal.GroupID, replica uint64) bool
}

func newMembers(config CoreConfig, present Membership) members {
	ms := members{
		Membership: present, group: config.Group, replica: config.Replica, nodeOf: config.NodeOf,
		alive: config.Alive, leaving: config.Leaving, inMaintenance: config.InMaintenance, grade: config.Grade,
		probation: config.OnProbation, damage: config.NeedsRepair,
	}
	if ms.nodeOf == nil {
		ms.nodeOf = func(replica uint64) int32 { return int32(replica) }
	}
	if ms.alive == nil {
		ms.alive = func(int32) bool { return true }
	}
	if ms.leaving == nil {
		ms.leaving = func(int32) bool { return false }
	}
	ms.ignored = ms.stalledMembers(raft.None)
	return ms
}

// connected reports whether messages to a replica have a chance to arrive.
func (ms *members) connected(replica uint64) bool {
	_, gone := ms.offline[replica]
	return replica == ms.replica || !gone && ms.alive(ms.nodeOf(replica))
}

// reachable reports whether a replica is connected, and not ignored for a stalled node.
func (ms *members) reachable(replica uint64) bool {
	return ms.connected(replica) && !slices.Contains(ms.ignored, replica)
}

func (ms *members) unreachable(replica uint64) bool { return !ms.reachable(replica) }

func (ms *members) reachesQuorum() bool { return ms.quorum(ms.reachable) }

// eligible reports whether a replica is reachable and its node is not in controlled shutdown.
func (ms *members) eligible(replica uint64) bool {
	return ms.reachable(replica) && !ms.leaving(ms.nodeOf(replica))
}

// active reports whether a replica is eligible, its node is not in maintenance, and it could keep a
// leadership as well as this replica.
func (ms *members) active(replica uint64) bool {
	return ms.eligible(replica) && (ms.inMaintenance == nil || !ms.inMaintenance(ms.nodeOf(replica))) &&
		ms.gradeOf(replica) <= max(ms.gradeOf(ms.replica), health.OnProbation) &&
		(!ms.onProbation(replica) || ms.gradeOf(ms.replica) >= health.Impaired)
}

func (ms *members) gradeOf(replica uint64) health.Grade {
	if ms.grade == nil {
		return health.Healthy
	}
	return ms.grade(ms.nodeOf(replica))
}

func (ms *members) onProbation(replica uint64) bool {
	return ms.probation != nil && ms.probation(ms.group, replica)
}

func (ms *members) needsRepair(replica uint64) bool {
	return ms.damage != nil && ms.damage(ms.group, replica)
}
