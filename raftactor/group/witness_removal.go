package group

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"
)

// Removing a witness leaves two voters that are both needed for a quorum, which would stop the group while
// one of them is unreachable. So a witness, like any voter, is removed only when the available replicas can
// do without it; see membership_voter_change.go.
//
// A node has at most one replica of a group. So a witness is wanted only on a node without a data replica, or
// each would wait for the other to leave or to arrive. A data replica that is assigned to a witness's node
// replaces the witness, and cannot start catching up before the witness is removed. If another replica is to
// be removed as well and is out of the ISR, it is removed in the same step. Otherwise a dead replica in a
// cluster of three nodes could never be replaced. Below, w marks a witness and parentheses an unreachable
// replica:
//
//	voters       target    step                             because
//	1, 2, w3     1, 3      remove w3, add learner 3         2 is needed until 3 has caught up
//	1, (2), w3   1, 3      remove w3 and 2, add learner 3   1 and 2 would have no quorum
//	1, (2), w3   1, 2, 3   none until 2 is back             2 is wanted; 1 and w3 are a quorum meanwhile

// completeWitnessRemoval extends changes that remove a witness, so that they also remove the unwanted voters
// outside the ISR.
func (v LeaderView) completeWitnessRemoval(changes []MemberChange, want Want) []MemberChange {
	if !removesWitness(changes) {
		return changes
	}
	for _, id := range v.Voters {
		goes := slices.ContainsFunc(changes, func(one MemberChange) bool {
			return one.Replica == id
		})
		if !goes && !want.has(id) && id != v.Leader && !v.InSync(id) && !IsWitness(id) {
			changes = append(changes, MemberChange{RemoveMember, id})
		}
	}
	return changes
}

func removesWitness(changes []MemberChange) bool {
	return slices.ContainsFunc(changes, func(one MemberChange) bool {
		return one.Kind == RemoveMember && IsWitness(one.Replica)
	})
}

// canVote reports whether a learner has caught up, and so may be promoted. A witness receives entries late,
// so it need not have the newest.
func (r *reconfiguration) canVote(learner uint64) bool {
	if !IsWitness(learner) {
		return r.isr.has(learner)
	}
	pr := r.raft.progressOf(learner)
	return r.members.reachable(learner) && hasReached(&pr, r.isr.old) && pr.State == tracker.StateReplicate
}
