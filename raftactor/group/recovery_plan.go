package group

import (
	"cmp"
	"slices"
)

// This file plans the recovery from a quorum loss. A Raft group that has permanently lost a majority of its
// voters cannot even change its membership, so a new group has to replace it (see recovery_adopt_log.go). The
// plan follows from the states that the reachable replicas report:
//
//	the replicas that respond               plan
//	can elect a leader                      no recovery is needed
//	lack a voter not known to be gone       wait: that voter may return with a longer log
//	intersect every possible quorum         lossless recovery: the most up-to-date log has every committed
//	                                        entry, and the new group starts from it
//	do not intersect every quorum           unclean recovery: the new group starts from the best remaining
//	                                        log, and acknowledged records may be lost
//
// Recovery is also unclean if a witness has a more up-to-date log than every remaining data replica. Unclean
// recovery is the counterpart of Kafka's unclean leader election. This file only reports whether a plan is
// lossless; the controller carries out an unclean one only when an operator force-removes one of the
// partition's brokers.
//
// No replica knows the current voters for certain. But a membership change is committed by a quorum of the
// old voters. So a set of replicas that intersects every such quorum has the change in one of its logs, and
// with it the next membership to check, and so on. That is why a ReplicaState lists all memberships in its
// log.

// maxInitialVoters limits the replicas that adopt the old log. With two, the first leader needs both votes,
// so it cannot lack an entry that the other one knows to be committed.
const maxInitialVoters = 2

// RecoveryPlan says whether and how a group is replaced after a suspected quorum loss.
type RecoveryPlan struct {
	HasQuorum     bool     // the group needs no recovery; the other fields are unset
	WaitFor       []uint64 // replicas that must first respond, or be known to be gone
	InitialVoters []uint64 // voters of the new group, the most up-to-date log first
	Lossless      bool     // the new group keeps all committed entries; false: unclean recovery
	// Salvaged says that a salvage has caused the loss, which needs no further permission. With Skips, the new
	// group must not give out again what the lost entries may have given out. See recovery_salvage.go.
	Salvaged, Skips bool
}

// PlanRecovery plans the recovery of a group from the states that some of its replicas have reported. listed
// are all replicas that may have state of the group. gone reports whether a replica is permanently lost.
func PlanRecovery(reported []ReplicaState, listed []uint64, gone func(replica uint64) bool) RecoveryPlan {
	p := recoveryPlanner{reported: slices.Clone(reported)}
	p.reported = slices.DeleteFunc(p.reported, func(s ReplicaState) bool { return len(s.Memberships) == 0 })
	slices.SortStableFunc(p.reported, func(a, b ReplicaState) int { return b.compare(&a) })
	p.collect()
	if p.hasQuorum() {
		return RecoveryPlan{HasQuorum: true}
	}
	plan := RecoveryPlan{InitialVoters: p.initialVoters()}
	plan.Lossless = len(plan.InitialVoters) > 0 && p.lossless(plan.InitialVoters[0])
	if !plan.Lossless {
		plan.Salvaged, plan.Skips = p.salvage(append(slices.Clip(plan.InitialVoters), 0)[0], reported, listed)
	}
	for _, m := range p.possible {
		plan.WaitFor = append(plan.WaitFor, m.allVoters()...)
	}
	if !plan.Lossless {
		plan.WaitFor = append(plan.WaitFor, listed...)
	}
	plan.WaitFor = slices.DeleteFunc(union(plan.WaitFor), func(id uint64) bool {
		return answered(reported, id) || gone(id)
	})
	return plan
}

func answered(reported []ReplicaState, replica uint64) bool {
	return slices.ContainsFunc(reported, func(s ReplicaState) bool { return s.Replica == replica })
}

// compare orders replicas by how up-to-date their logs are (Raft paper, section 5.4.1). In a tie, a replica
// whose loss an operator has accepted ranks higher, since it may have later entries; then one that is not
// installing a snapshot, and then the lower id.
func (s *ReplicaState) compare(other *ReplicaState) int {
	return cmp.Or(
		cmp.Compare(s.LastTerm, other.LastTerm), cmp.Compare(s.Last, other.Last),
		compareFlags(s.has(flagGivenUp|flagRewritten), other.has(flagGivenUp|flagRewritten)),
		-compareFlags(s.InstallingSnapshot, other.InstallingSnapshot), cmp.Compare(other.Replica, s.Replica),
	)
}

func compareFlags(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// recoveryPlanner holds the inputs of PlanRecovery. reported is sorted with the most up-to-date log first.
type recoveryPlanner struct {
	reported []ReplicaState
	possible []Membership // the newest committed membership, then those that may follow it
}

// collect finds the memberships that may be in force: the newest one that is known to have been, and all that
// later changes may have led to.
func (p *recoveryPlanner) collect() {
	if len(p.reported) == 0 {
		return
	}
	newest := slices.MaxFunc(p.reported, func(a, b ReplicaState) int {
		return cmp.Compare(a.Memberships[0].Index, b.Memberships[0].Index)
	}).Memberships[0]
	p.possible = append(p.possible, newest)
	for _, s := range p.reported {
		for _, m := range s.Memberships[1:] {
			if m.Index > newest.Index {
				p.possible = append(p.possible, m)
			}
		}
	}
}

// hasQuorum reports whether the responding replicas have a leader or can elect one. A majority is not always
// enough: a witness whose log is ahead of the data replicas votes for none of them. A salvaged replica
// that has waited in vain for a leader is not counted on either.
func (p *recoveryPlanner) hasQuorum() bool {
	if len(p.possible) == 0 {
		return false
	}
	present := p.possible[0]
	if !present.quorum(p.has) {
		return false
	}
	for _, s := range p.reported {
		if s.Leads || !s.Witness && present.votes(s.Replica) && present.quorum(func(id uint64) bool {
			return slices.ContainsFunc(p.reported, func(voter ReplicaState) bool {
				return voter.Replica == id && voter.votesFor(&s) && !voter.has(flagStalled)
			})
		}) {
			return true
		}
	}
	return false
}

// has reports whether a replica has responded, and the most up-to-date log has all that it has acknowledged.
func (p *recoveryPlanner) has(replica uint64) bool {
	return slices.ContainsFunc(p.reported, func(s ReplicaState) bool {
		return s.Replica == replica && s.votesFor(&p.reported[0])
	})
}

// votesFor reports whether the log of a candidate is at least as up-to-date as that of s can have been.
func (s *ReplicaState) votesFor(candidate *ReplicaState) bool {
	if s.Abstains {
		return s.Bounds != nil && !(logEnd{s.Bounds.CeilingTerm, s.Bounds.Ceiling}).newerThan(candidate.end())
	}
	return !s.end().newerThan(candidate.end())
}

func (s *ReplicaState) end() logEnd { return logEnd{s.LastTerm, s.Last} }

// lossless reports whether the first initial voter has every entry that was ever committed.
func (p *recoveryPlanner) lossless(voter uint64) bool {
	at := slices.IndexFunc(p.reported, func(s ReplicaState) bool { return s.Replica == voter })
	// A witness is ahead of it, or another initial voter of this group may be.
	if at > 0 || !p.reported[at].HasFormerLog || p.reported[at].IsRewritten() {
		return false
	}
	// The replicas that have responded intersect every quorum if the others are none.
	return !hasQuorumOf(p.possible, func(id uint64) bool { return !p.has(id) })
}

// initialVoters returns the voters of the new group: the most up-to-date data replica, and a second one so
// that the data is not on a single disk. A replica that would need a snapshot is not chosen as the second,
// since every commit of the new group needs both.
func (p *recoveryPlanner) initialVoters() (initialVoters []uint64) {
	from := uint64(0)
	for _, s := range p.reported {
		switch {
		case s.Witness:
		case len(initialVoters) == 0:
			if initialVoters, from = append(initialVoters, s.Replica), s.Checkpoint; s.IsRewritten() {
				return initialVoters
			}
		case s.IsRewritten():
		case len(initialVoters) < maxInitialVoters && !s.InstallingSnapshot && s.Last >= from:
			initialVoters = append(initialVoters, s.Replica)
		}
	}
	return initialVoters
}
