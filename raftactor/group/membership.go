package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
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

// reachable reports whether messages to a replica have a chance to arrive.
func (c *Core) reachable(replica uint64) bool {
	return c.connected(replica) && !slices.Contains(c.health.ignored, replica)
}

// connected is like reachable, but includes the replicas of stalled nodes.
func (c *Core) connected(replica uint64) bool {
	_, gone := c.offlineReplicas[replica]
	return replica == c.replica || !gone && c.alive(c.nodeOf(replica))
}

func (c *Core) unreachable(replica uint64) bool { return !c.reachable(replica) }

// wanted is the target membership and the progress towards it. open is set while the current membership
// differs from it, or has not been compared yet.
type wanted struct {
	Want
	open     bool
	proposed uint64 // index of the last change that was proposed; the next one waits until it is applied
	// sealedBy is the end of the log when this leader applied a change: committing an entry beyond it seals
	// the change. 0 if none was applied since it leads.
	sealedBy uint64
	probe    uint64 // index of the entry that shows who can take part in the next change of the voters; 0: none
}

// Want sets the target membership, which the leader approaches step by step. A target with an older epoch
// than the present one is ignored.
func (c *Core) Want(w Want) {
	if w.Epoch < c.want.Epoch {
		return
	}
	if w.Epoch > c.want.Epoch {
		c.TellMembers()
	}
	c.want.Want, c.want.open, c.want.probe = w, true, 0
	if c.leading {
		c.wake()
	}
}

// tickMembers updates the ISR and retries a pending membership change.
func (c *Core) tickMembers() {
	if c.leading {
		c.isr.tick(c.hard.Commit, c.now)
		c.updateISR()
		c.maybeChangeMembers()
	}
}

// maybeChangeMembers proposes the next step from the present membership to the one that is wanted. Raft takes
// one change at a time, and only once the one before is applied; until then there is nothing to do.
func (c *Core) maybeChangeMembers() {
	if !c.leading || c.preparer == nil || c.transferring() || c.applied < c.want.proposed {
		return
	}
	if c.members.joint() {
		c.leaveJoint()
		return
	}
	if !c.wants() {
		c.seal()
		return
	}
	awaitsRepair := c.awaitsRepair()
	if awaitsRepair {
		c.wake() // No message announces the end of a repair.
	}
	step := LeaderView{
		Leader: c.replica, Term: c.term, Voters: c.members.Voters, Learners: c.members.Learners,
		NodeOf: c.nodeOf, InSync: c.isr.has, CanVote: c.canVote, AwaitsRepair: awaitsRepair,
	}.NextStep(c.want.Want)
	c.want.open = !step.Done
	if step.Transfer {
		c.beginTransfer(c.successor(c.want.Voters), nil)
	}
	changes := step.Changes
	if len(changes) == 0 || !c.mayPropose(changes) {
		c.seal()
		return
	}
	change := &raftpb.ConfChangeV2{}
	for _, one := range changes {
		change.Changes = append(change.Changes, &raftpb.ConfChangeSingle{Type: &one.Kind, NodeId: &one.Replica})
	}
	if len(changes) > 1 {
		change.Transition = raftpb.ConfChangeTransitionJointExplicit.Enum()
	}
	c.proposeChange(change)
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
func (c *Core) changing() bool { return c.leading && c.handed < c.want.proposed }

// seal adds an empty entry after a membership change, unless another entry follows. Until that is
// committed, sealed returns false, and removed replicas must be kept. Commit indexes become durable only with
// the entries that come after them, see storageAppend, so a change can be lost when all lose power at the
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
	if c.want.sealedBy == 0 || c.last > c.want.sealedBy {
		return
	}
	c.ignore(c.node.Propose(nil))
	c.dirty = true
	c.drainReady()
}

// sealed reports whether a quorum of the current voters durably knows that the last membership change is
// committed.
func (c *Core) sealed() bool { return c.handed > c.want.sealedBy }

// wants reports whether the membership may have to be changed.
func (c *Core) wants() bool { return c.want.open && c.want.appliesIn(c.term) }

// leaveJoint ends joint consensus. A leader that is not among the new voters transfers its leadership first.
// Otherwise it would step down as soon as it applies the change. The others may not know of that commit yet,
// and may need the vote of a replica that has a longer log than theirs but cannot campaign itself.
func (c *Core) leaveJoint() {
	if !slices.Contains(c.members.Voters, c.replica) {
		c.beginTransfer(c.successor(c.members.Voters), nil)
		return
	}
	c.proposeChange(&raftpb.ConfChangeV2{})
}

func (c *Core) proposeChange(change *raftpb.ConfChangeV2) {
	c.ignore(c.node.ProposeConfChange(change))
	c.dirty = true
	c.drainReady()
	c.want.proposed = c.last
}

// changedMembers takes over a membership that raft has switched to.
func (c *Core) changedMembers(index uint64, conf *raftpb.ConfState) {
	c.members = membershipOf(index, conf)
	if c.leading {
		c.want.sealedBy = c.last
	}
	c.isr.announced = false
	c.want.open, c.want.probe = len(c.want.Voters) > 0, 0
	c.commitNotifier.takers = nil
	c.wake()
	c.updateISR()
}

// peersMatch returns the lowest match index of the reachable peers. With includeUnreachable it also counts
// unreachable data replicas. Only a leader may call it.
func (c *Core) peersMatch(includeUnreachable bool) uint64 {
	match := c.last
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != c.replica && (includeUnreachable && !IsWitness(id) || c.reachable(id)) {
			match = min(match, pr.Match)
		}
	})
	return match
}
