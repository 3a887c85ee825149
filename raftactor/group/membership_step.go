package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// LeaderView is what a leader knows when it plans a membership change, outside of joint consensus. It is
// separate from Core so that a model of reassignment can search all the steps that a leader may take.
type LeaderView struct {
	Leader, Term     uint64
	Voters, Learners []uint64 // sorted
	NodeOf           func(replica uint64) int32
	InSync           func(replica uint64) bool
	CanVote          func(learner uint64) bool // reports whether a learner may be promoted
	AwaitsRepair     bool                      // the target voters are damaged, and need the others
}

// MembershipStep is one step towards a target membership. The zero value means that the leader waits.
type MembershipStep struct {
	Changes  []MemberChange // several changes take joint consensus
	Transfer bool           // a target voter has to take over the leadership, and continues from there
	Done     bool           // the membership is the target
}

// MemberChange changes the role of one replica.
type MemberChange struct {
	Kind    ChangeKind
	Replica uint64
}

// ChangeKind says what becomes of a replica.
type ChangeKind = raftpb.ConfChangeType

// The kinds of MemberChange.
const (
	AddVoter     = raftpb.ConfChangeAddNode
	AddLearner   = raftpb.ConfChangeAddLearnerNode // also demotes a voter
	RemoveMember = raftpb.ConfChangeRemoveNode
)

// appliesIn reports whether the leader of a term may work towards the target.
func (w Want) appliesIn(term uint64) bool {
	return len(w.Voters) > 0 && (w.Term == 0 || w.Term == term)
}

func (w Want) has(replica uint64) bool {
	return slices.Contains(w.Voters, replica) || slices.Contains(w.Learners, replica)
}

// Equal reports whether two targets are the same in all fields.
func (w Want) Equal(other Want) bool {
	return slices.Equal(w.Voters, other.Voters) && slices.Equal(w.Learners, other.Learners) &&
		w.Preferred == other.Preferred && w.Epoch == other.Epoch && w.Term == other.Term
}

// NextStep returns the next step. The order is: learners first, so that the quorum never depends on an
// empty replica; then, when all future voters have caught up, everything else at once.
//
// A replica that is new takes the place of another one on the same node in the first step already. The other
// one has lost its disk, or it would not have been replaced: it can do no more than make the quorum larger.
func (v LeaderView) NextStep(want Want) MembershipStep {
	if !want.appliesIn(v.Term) {
		return MembershipStep{}
	}
	var changes []MemberChange
	add := func(kind ChangeKind, replica uint64) {
		changes = append(changes, MemberChange{kind, replica})
	}
	current := Membership{Voters: v.Voters, Learners: v.Learners}
	present := current.all()
	var fresh []int32
	for _, id := range slices.Concat(want.Voters, want.Learners) {
		if !slices.Contains(present, id) {
			add(AddLearner, id)
			fresh = append(fresh, v.NodeOf(id))
		}
	}
	if len(fresh) > 0 {
		for _, id := range present {
			if !want.has(id) && id != v.Leader && slices.Contains(fresh, v.NodeOf(id)) {
				add(RemoveMember, id)
			}
		}
		return MembershipStep{Changes: v.completeWitnessRemoval(changes, want)}
	}
	waits, leaves, voterLeaves := false, false, false
	for _, id := range current.Learners {
		if slices.Contains(want.Voters, id) {
			if !v.CanVote(id) {
				waits = true
				continue
			}
			add(AddVoter, id)
		}
	}
	for _, id := range present {
		if !want.has(id) || slices.Contains(want.Learners, id) && current.votes(id) {
			leaves, voterLeaves = true, voterLeaves || current.votes(id)
		}
	}
	switch {
	case voterLeaves && (waits || v.AwaitsRepair):
		return MembershipStep{} // removals wait until all new members have caught up
	case waits:
		// A learner's removal waits too, but does not delay promotions.
		return MembershipStep{Changes: changes}
	case leaves && len(changes) > 0 && !slices.Contains(want.Voters, v.Leader):
		return MembershipStep{Changes: changes} // promote first, so that a voter can take over
	case leaves && !slices.Contains(want.Voters, v.Leader):
		return MembershipStep{Transfer: true}
	case leaves:
		for _, id := range present {
			switch {
			case !want.has(id):
				add(RemoveMember, id)
			case slices.Contains(want.Learners, id) && current.votes(id):
				add(AddLearner, id)
			}
		}
	}
	return MembershipStep{Changes: changes, Done: len(changes) == 0}
}
