package group

import "slices"

// Invariant: a partition continues without an acknowledged entry only in a new Raft group. One command of the
// metadata stores that group, whether its offsets skip, and the report of the loss. So no leader serves
// before the report, and no replica of the old group can contradict the new log.
//
// A salvage records what a replica still knows, and decides nothing, because one disk cannot show what the
// others hold. For example, a topic grows from one replica to three, and the first node loses the end of its
// WAL with that change. Its disk says that it is the only voter. If it led, it would lack all that the other
// two have committed since.
//
// PlanRecovery has the states of all replicas. If they cannot keep every committed entry:
//
//	what they report                                      plan
//	a quorum does not know where its logs ended, and no   a new group that skips
//	entry is known to be lost
//	a voter has lost even its membership, and no entry    a new group that skips
//	is known to be lost
//	an entry is known to be lost                          wait for an operator
//	a replica has an operator's permission                a new group. It skips unless the log has a filler
//	                                                      for each entry that any replica can have had
//	the newest log is Rewritten                           a new group that skips, since other replicas may
//	                                                      have gone on, and lost that too

// Bounds says where the log of a salvaged replica has ended before its damage; see remnant.go.
type Bounds struct {
	FloorTerm, Floor     uint64
	CeilingTerm, Ceiling uint64
	Flags                byte // those of the stored remnant
}

// bounds leaves out an operator's permission until all voters have failed to offer the lost entries.
func (a *abstention) bounds() *Bounds {
	r := a.shownRemnant()
	flags := r.flags
	if !a.isLacking {
		flags &^= flagGivenUp | flagFilled
	}
	if a.isStalled() {
		flags |= flagStalled
	} else if len(r.detached) > 0 && !a.raft.isWitness() {
		flags |= flagMayOffer
	}
	return &Bounds{r.floor.term, r.floor.index, r.ceiling.term, r.ceiling.index, flags}
}

// IsRewritten reports whether the replica takes no part in its group; see Rewritten.
func (s *ReplicaState) IsRewritten() bool { return s.has(flagRewritten) }

func (s *ReplicaState) has(anyFlag byte) bool { return s.Bounds != nil && s.Bounds.Flags&anyFlag != 0 }

// floor returns the end of the newest log that the replica is known to have had.
func (s *ReplicaState) floor() logEnd {
	if s.Bounds != nil && (logEnd{s.Bounds.FloorTerm, s.Bounds.Floor}).newerThan(s.end()) {
		return logEnd{s.Bounds.FloorTerm, s.Bounds.Floor}
	}
	return s.end()
}

// salvage returns RecoveryPlan.Salvaged and Skips for a recovery that is not lossless. seed is 0 if no log is
// left. all includes the replicas that know no membership.
func (p *recoveryPlanner) salvage(
	seed uint64, all []ReplicaState, listed []uint64,
) (isPermitted, skips bool) {
	first := new(ReplicaState)
	if at := slices.IndexFunc(all, func(s ReplicaState) bool { return s.Replica == seed }); at >= 0 {
		first = &all[at]
	}
	possible := slices.Clone(p.possible)
	for _, m := range p.possible { // A lost entry may have ended a joint consensus.
		possible = append(possible, Membership{Voters: m.Voters})
	}
	isOpenEnded := hasQuorumOf(possible, func(id uint64) bool {
		// A lost entry has removed a voter that is no longer listed, so later quorums did not need it.
		hasLeft := !slices.Contains(listed, id) && !answered(all, id)
		return slices.ContainsFunc(all, func(s ReplicaState) bool {
			return (s.Replica == id || hasLeft) && s.has(flagOpenEnded)
		})
	})
	var lacksData, exceedsFillers bool
	for _, s := range all {
		if s.has(flagMayOffer) {
			return false, false
		}
		// A voter that has lost even its membership has nothing that an operator could give up.
		isOpenEnded = isOpenEnded || s.Abstains && len(s.Memberships) == 0 && !s.Witness && p.mayVote(s.Replica)
		isPermitted = isPermitted || s.IsRewritten() ||
			s.has(flagGivenUp) && (s.has(flagOpenEnded) || s.floor().newerThan(first.end()))
		lacksData = lacksData || !s.Witness && s.floor().newerThan(first.end())
		exceedsFillers = exceedsFillers || s.floor().newerThan(first.floor())
	}
	if !isPermitted && (!isOpenEnded || lacksData) {
		return false, false
	}
	return true, isOpenEnded || exceedsFillers || !first.has(flagFilled)
}

// mayVote reports whether a replica may be a voter.
func (p *recoveryPlanner) mayVote(replica uint64) bool {
	votes := func(m Membership) bool { return m.votes(replica) }
	return len(p.possible) == 0 || slices.ContainsFunc(p.possible, votes)
}

// hasQuorumOf reports whether the selected replicas are a quorum in any of the memberships.
func hasQuorumOf(memberships []Membership, selects func(replica uint64) bool) bool {
	return slices.ContainsFunc(memberships, func(m Membership) bool { return m.quorum(selects) })
}
