package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/applier"
)

// Membership is the Raft configuration that applies from Index on, as sorted replica ids. Outgoing are the
// old voters during joint consensus (Raft thesis, section 4.3).
type Membership struct {
	Index                      uint64
	Voters, Outgoing, Learners []uint64
}

func membershipOf(index uint64, conf *raftpb.ConfState) Membership {
	return Membership{
		Index: index, Voters: union(conf.GetVoters()), Outgoing: union(conf.GetVotersOutgoing()),
		Learners: union(conf.GetLearners(), conf.GetLearnersNext()),
	}
}

// union returns a new, sorted list of the replicas that are in any of the lists.
func union(lists ...[]uint64) []uint64 {
	ids := slices.Concat(lists...)
	slices.Sort(ids)
	return slices.Clip(slices.Compact(ids))
}

// conf is the inverse of membershipOf.
func (m *Membership) conf() *raftpb.ConfState {
	conf := raftpb.EnsureConfState(&raftpb.ConfState{Voters: m.Voters, VotersOutgoing: m.Outgoing})
	for _, id := range m.Learners {
		if slices.Contains(m.Outgoing, id) { // it votes until the change is over
			conf.LearnersNext = append(conf.LearnersNext, id)
		} else {
			conf.Learners = append(conf.Learners, id)
		}
	}
	return conf
}

// alone reports that no other replica has to agree: there is one replica, or none yet.
func (m *Membership) alone() bool { return len(m.Voters)+len(m.Learners) <= 1 && len(m.Outgoing) == 0 }

// peers returns the number of other members; those in both halves of a joint membership may count twice.
func (m *Membership) peers() int32 {
	return int32(max(0, len(m.Voters)+len(m.Outgoing)+len(m.Learners)-1))
}

func (m *Membership) joint() bool { return len(m.Outgoing) > 0 }

// votes reports whether a replica has a vote, in either half of a joint membership.
func (m *Membership) votes(replica uint64) bool {
	return slices.Contains(m.Voters, replica) || slices.Contains(m.Outgoing, replica)
}

// allVoters returns the voters, in either half of a joint membership, sorted.
func (m *Membership) allVoters() []uint64 {
	if !m.joint() {
		return m.Voters
	}
	return union(m.Voters, m.Outgoing)
}

// all returns the voters and learners, sorted.
func (m *Membership) all() []uint64 { return union(m.Voters, m.Outgoing, m.Learners) }

// quorum reports whether the replicas for which has is true are a majority of the voters, in both halves of a
// joint membership.
func (m *Membership) quorum(has func(replica uint64) bool) bool {
	majority := func(voters []uint64) bool {
		n := 0
		for _, id := range voters {
			if has(id) {
				n++
			}
		}
		return n > len(voters)/2
	}
	return majority(m.Voters) && (!m.joint() || majority(m.Outgoing))
}

// reconfiguration is a leader's progress from the present membership to the target, members.want.
//
// Invariant: at most one change is proposed and not applied, and the voters change only if the new ones have
// just shown that they can form a quorum (membership_voter_change.go).
type reconfiguration struct {
	raft    *raftNode
	log     *replicaLog
	members *members
	isr     *isr

	open     bool   // the membership differs from the target, or has not been compared yet
	proposed uint64 // index of the last change that was proposed; the next one waits until it is applied
	// sealedBy is the end of the log when this leader applied a change: committing an entry beyond it seals
	// the change. 0 if none was applied since it leads.
	sealedBy uint64
	probe    uint64 // index of the entry that shows who can take part in the next change of the voters; 0: none
}

// Want sets the target membership, which the leader approaches step by step. A target with an older epoch
// than the present one is ignored.
func (c *Core) Want(w Want) {
	if w.Epoch < c.members.want.Epoch {
		return
	}
	if w.Epoch > c.members.want.Epoch {
		c.TellMembers()
	}
	c.members.want, c.reconfiguration.open, c.reconfiguration.probe = w, true, 0
	if c.raft.leading {
		c.quiescence.wake()
	}
}

// maybeChangeMembers proposes the next step from the present membership to the one that is wanted. Raft takes
// one change at a time, and only once the one before is applied; until then there is nothing to do.
func (c *Core) maybeChangeMembers() {
	if !c.raft.leading || c.proposals.preparer == nil || c.transfer.running() ||
		c.log.applied < c.reconfiguration.proposed {
		return
	}
	if c.members.joint() {
		c.leaveJoint()
		return
	}
	if !c.reconfiguration.wants() {
		c.seal()
		return
	}
	awaitsRepair := c.reconfiguration.awaitsRepair()
	if awaitsRepair {
		c.quiescence.wake() // No message announces the end of a repair.
	}
	step := c.reconfiguration.nextStep(c.proposals.preparer, awaitsRepair)
	if step.Transfer {
		c.beginTransfer(c.transfer.successor(c.members.want.Voters))
	}
	allowed, needsProbe := c.reconfiguration.mayPropose(step.Changes)
	if allowed {
		c.proposeChange(confChangeOf(step.Changes))
		return
	}
	if needsProbe && c.raft.Propose(nil) == nil { // Raft drops the probe if the leadership is ending.
		c.raft.dirty = true
		c.drainReady()
		c.reconfiguration.probe = c.log.last
	}
	c.seal()
}

// nextStep returns the next step towards the target, and notes whether that is reached.
func (r *reconfiguration) nextStep(preparer applier.Preparer, awaitsRepair bool) MembershipStep {
	step := LeaderView{
		Leader: r.raft.replica, Term: r.raft.term, Voters: r.members.Voters, Learners: r.members.Learners,
		NodeOf: r.members.nodeOf, InSync: r.isr.has, AwaitsRepair: awaitsRepair,
		CanVote: func(learner uint64) bool { return !isRemoved(preparer, learner) && r.canVote(learner) },
	}.NextStep(r.members.want)
	r.open = !step.Done
	return step
}

func confChangeOf(changes []MemberChange) *raftpb.ConfChangeV2 {
	conf := &raftpb.ConfChangeV2{}
	for _, change := range changes {
		conf.Changes = append(conf.Changes, &raftpb.ConfChangeSingle{Type: &change.Kind, NodeId: &change.Replica})
	}
	if len(changes) > 1 {
		conf.Transition = raftpb.ConfChangeTransitionJointExplicit.Enum()
	}
	return conf
}

// changing reports whether a membership change that this leader has proposed is uncommitted. Proposals wait
// meanwhile, or the group could become permanently leaderless. A removed voter may learn of the commit before
// the remaining voters do, and have entries after the change:
//
//	1 (stays)                        2, 3 (are removed)
//	proposes the change, an entry ─► have both
//	                                 learn that the change is committed, and no longer campaign
//	loses power, and with it the entry
//	does not know of the commit, and
//	campaigns in the old membership ─► reject it, because its log is shorter
//
// A removed replica has nothing after the change if no entry follows it: once the change is applied, the
// leader sends it nothing more.
func (r *reconfiguration) changing() bool { return r.raft.leading && r.log.handed < r.proposed }

// seal adds an empty entry after a membership change, unless another entry follows. Until that is
// committed, sealed returns false, and removed replicas must be kept. Commit indexes become durable only with
// the entries that come after them, see replicaLog.update, so a change can be lost when all lose power at the
// wrong moment:
//
//	1, 4 (stay)                                2, 3 (are removed)
//	end the change, know that it is committed  know it too, and are deleted
//	lose power, and with it the commit index
//	campaign in the old membership             can never vote again
//
// A replica that acknowledges an entry proposed after the commit of the change has also stored that commit
// index. If a leader applied the change before it was elected, the first entry of its term seals it.
func (c *Core) seal() {
	if c.reconfiguration.sealedBy == 0 || c.log.last > c.reconfiguration.sealedBy {
		return
	}
	ignore(c.raft.Propose(nil))
	c.raft.dirty = true
	c.drainReady()
}

// sealed reports whether a quorum of the current voters durably knows that the last membership change is
// committed.
func (r *reconfiguration) sealed() bool { return r.log.handed > r.sealedBy }

// wants reports whether the membership may have to be changed.
func (r *reconfiguration) wants() bool { return r.open && r.members.want.appliesIn(r.raft.term) }

// isSettled reports whether this replica leads, and the target is durably in force.
func (r *reconfiguration) isSettled() bool {
	return r.raft.leading && !r.open && !r.members.joint() && r.log.applied >= r.proposed && r.sealed()
}

// leaveJoint ends joint consensus. A leader that is not among the new voters transfers its leadership first.
// Otherwise it would step down as soon as it applies the change. The others may not know of that commit yet,
// and may need the vote of a replica that has a longer log than theirs but cannot campaign itself.
func (c *Core) leaveJoint() {
	if !slices.Contains(c.members.Voters, c.replica) {
		c.beginTransfer(c.transfer.successor(c.members.Voters))
		return
	}
	c.proposeChange(&raftpb.ConfChangeV2{})
}

func (c *Core) proposeChange(change *raftpb.ConfChangeV2) {
	ignore(c.raft.ProposeConfChange(change))
	c.raft.dirty = true
	c.drainReady()
	c.reconfiguration.proposed = c.log.last
}

// changedMembers takes over a membership that raft has switched to.
func (c *Core) changedMembers(index uint64, conf *raftpb.ConfState) {
	c.members.Membership = membershipOf(index, conf)
	if c.raft.leading {
		c.reconfiguration.sealedBy = c.log.last
	}
	c.isr.announced = false
	c.reconfiguration.open, c.reconfiguration.probe = len(c.members.want.Voters) > 0, 0
	c.commitNotifier.takers = nil
	c.quiescence.wake()
	c.isr.update(c.now)
}
