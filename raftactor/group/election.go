package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// election decides which replica campaigns, and when. It pre-empts raft's randomized election timeout, which
// would take a second or two. Raft still decides who wins (PreVote, then Vote), so nothing here affects
// safety.
//
// A voter campaigns when it knows no leader and can reach a quorum. To avoid split votes, the reachable
// voters campaign one after the other, by their rank in campaignOrder.
//
//	event                               reaction
//	the leader's node goes down         the leader is forgotten; rank 0 campaigns at once, the others later
//	the leader's replica goes offline   the same, although its node is reachable; see offlineReplicas
//	the leader itself requests votes    the same: it has restarted before its failure was detected
//	a candidate requests votes          a leader whose link is down is forgotten, although it still sends
//	a node comes up                     a quorum may be reachable now
//	a leader gets a PreVote             it sends the candidate a heartbeat
//	a follower with a leader gets one   it defers the request, because it may detect the leader's failure
//	                                    a moment later than the candidate. It also wakes the leader, which
//	                                    might otherwise stay quiescent until it has been replaced
//	a candidate has an older log        this replica campaigns as soon as its rank allows. Not during an
//	                                    election, or the stale candidate could disrupt every attempt
//	this replica grants its vote        it waits a full election timeout while the candidate is reachable:
//	                                    fsyncs may be slow, and a new term would abort a winning election
//	votes are split                     a candidate that can no longer win campaigns again by its rank;
//	                                    raft would wait for one to two seconds
//	votes are split again               the delay between the ranks doubles each time: the links may be slow
type election struct {
	campaignIn    int             // ticks until the next campaign; 0: at once
	scheduled     bool            // campaignIn has been set since the leader was lost
	holdOff       int             // ticks during which vote requests do not advance the campaign
	votedFor      uint64          // the candidate that got this vote and may still win; 0: none
	shuttingDown  bool            // controlled shutdown: this replica no longer campaigns
	deferredVote  *raftpb.Message // a PreVote that arrived while a leader was known
	deferredTicks int             // ticks since it arrived
	// transfer is a MsgTimeoutNow that raft would have ignored, and transferTicks its age.
	transfer      *raftpb.Message
	transferTicks int
	lastTerm      uint64 // term of the last entry of the log
	// rejectedBy are the replicas whose vote this candidate will not get in rejectedTerm. They rejected it,
	// or their node went down and the request or response may be lost.
	rejectedBy   []uint64
	rejectedTerm uint64
	// losses counts the terms in which this replica has lost since it last knew a leader, up to lostTerm.
	losses   int
	lostTerm uint64
}

const (
	// campaignTicks is the delay between the campaigns of consecutive ranks, and the minimum between two
	// campaigns of one replica.
	campaignTicks = 2
	// maxDoublings takes that delay to about an election timeout, after which raft campaigns by itself.
	maxDoublings = 2
	// deferVoteTicks is how long a deferred vote request is kept. It is the largest difference between the
	// times at which two nodes detect that a third is silent. An older request comes from a node that was
	// itself frozen or partitioned, and that has found the leader since.
	deferVoteTicks = 3
)

// NodeChanged tells the core that CoreConfig.Alive has changed for a node.
func (c *Core) NodeChanged(node int32) { c.linkChanged(node, c.alive(node)) }

// RaiseTerm handles the message RaiseTerm. The followers learn the term when the leader campaigns.
func (c *Core) RaiseTerm(to uint64) {
	if c.drainReady(); !c.leading || c.term >= to {
		return
	}
	c.enterTerm(to)
}

// enterTerm makes this replica a follower without a leader in a higher term. Raft takes one from any message
// (Raft §5.1), so the replica sends one to itself.
func (c *Core) enterTerm(to uint64) {
	c.wake()
	c.stepRaft(&raftpb.Message{
		Type: raftpb.MsgHeartbeatResp.Enum(), From: new(c.replica), To: new(c.replica), Term: &to,
	})
	c.drainReady()
}

// linkChanged handles a link event. A node whose link went down counts as failed even if the link is up
// again: a leader on it may not have survived, and a quiescent follower would never find out. A leader that
// did survive reasserts itself when it gets a vote request or is woken.
func (c *Core) linkChanged(node int32, up bool) {
	c.drainReady() // a message of this turn may have changed who leads
	known := c.members.all()
	if c.leader != raft.None && !slices.Contains(known, c.leader) { // a replica that joins knows no members
		known = append(known, c.leader)
	}
	for _, id := range known {
		if id != c.replica && c.nodeOf(id) == node {
			if !up {
				delete(c.offlineReplicas, id) // the node repeats its offline notices when it is back
			}
			c.replicaChanged(id, up)
		}
	}
	c.updateIgnored()
}

func (c *Core) replicaChanged(id uint64, up bool) {
	c.dirty = true
	c.want.probe = 0 // the replica may have lost its disk since it acknowledged the probe
	if c.leading && c.wants() {
		c.wake() // a change of the voters that waited for this replica may be possible now
	}
	c.awaitResponse(id, up)
	switch {
	case c.leading && up:
		c.sendHeartbeat(id)
	case c.leading:
		c.probe(id)
		c.node.ReportSnapshot(id, raft.SnapshotFailure)
	case !up:
		c.markRejected(id, c.node.BasicStatus().GetTerm())
		if id == c.leader {
			c.forgetLeader()
		}
	case c.leader == raft.None && !c.members.votes(c.replica):
		// A learner never campaigns, so a quiescent leader would not notice that the learner has forgotten
		// it.
		c.wakeLeader(id)
	}
	c.updateISR()
	c.campaignSooner()
}

// campaignSooner cuts the wait for the next campaign to what this replica's rank requires, unless it has
// voted for a candidate that is still reachable.
func (c *Core) campaignSooner() {
	e := &c.election
	if e.votedFor == 0 || !c.reachable(e.votedFor) {
		e.votedFor, e.campaignIn = 0, min(e.campaignIn, c.campaignRank()*campaignTicks)
	}
}

// forgetLeader makes raft forget a failed leader, and then processes the deferred vote request.
func (c *Core) forgetLeader() {
	c.ignore(c.node.ForgetLeader())
	c.drainReady()
	if m := c.election.deferredVote; m != nil {
		c.election.deferredVote = nil
		c.stepVote(m)
	}
}

// sendHeartbeat tells one replica who the leader is; raft has no call for that. The replica may have
// restarted unnoticed and lost its commit index. It is therefore reported as unreachable, which makes raft
// send it an append even though its log is complete.
func (c *Core) sendHeartbeat(replica uint64) {
	c.dirty = true
	c.probe(replica)
	match := uint64(0)
	if p, found := c.node.Status().Progress[replica]; found {
		match = p.Match
	}
	c.effects().Send = append(c.effects().Send, &raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(c.replica), To: &replica, Term: new(c.term),
		Commit: new(min(match, c.hard.Commit)),
	})
}

// stepVote handles MsgPreVote and MsgVote as the table at election describes.
func (c *Core) stepVote(m *raftpb.Message) {
	if c.leading && m.GetType() == raftpb.MsgPreVote && !isTransfer(m) && c.members.quorum(c.reachable) {
		c.sendHeartbeat(m.GetFrom())
		return
	}
	if m.GetFrom() == c.leader || c.leader != raft.None && !c.connected(c.leader) {
		c.endLease()
	}
	leader := c.leader
	c.stepRaft(m)
	c.warnLeader(leader, m)
	switch {
	case c.leader != raft.None && m.GetType() == raftpb.MsgPreVote:
		c.election.deferredVote, c.election.deferredTicks = m, 0
	case c.hasNewerLog(m):
		if c.election.holdOff == 0 {
			c.campaignSooner()
		}
	case c.hasVotedFor(m):
		c.election.scheduled, c.election.campaignIn, c.election.votedFor = true, electionTicks, m.GetFrom()
	default: // it may win
		c.election.campaignIn, c.election.holdOff = max(c.election.campaignIn, campaignTicks), campaignTicks
	}
}

// hasNewerLog reports whether the log of this replica is newer than that of the candidate that has sent m.
func (c *Core) hasNewerLog(m *raftpb.Message) bool {
	return m.GetLogTerm() < c.election.lastTerm || m.GetLogTerm() == c.election.lastTerm && m.GetIndex() < c.last
}

// warnLeader wakes a reachable leader when another replica campaigns, which may be partitioned from the
// leader alone. The campaign has woken the followers. If the leader stayed quiescent, they would time out and
// elect another, while the old leader kept serving the group.
func (c *Core) warnLeader(leader uint64, m *raftpb.Message) {
	if leader != raft.None && !c.leading && !isTransfer(m) && c.reachable(leader) {
		c.wakeLeader(leader)
	}
}

// wakeLeader wakes a replica that may be the leader, by repeating an old acknowledgement. If that carries a
// newer term, the leader steps down. A follower stays quiescent, because it would otherwise time out on its
// quiescent leader.
func (c *Core) wakeLeader(replica uint64) {
	c.effects().Send = append(c.effects().Send, &raftpb.Message{
		Type: raftpb.MsgAppResp.Enum(), From: new(c.replica), To: &replica,
		Term: new(c.node.BasicStatus().GetTerm()), Index: new(min(c.applied, c.tail.Last())),
		Vote: new(uint64(flagTakesCommits | flagWakesLeader)),
	})
}

// hasVotedFor reports whether this replica granted the vote request m. The vote may not be durable yet.
func (c *Core) hasVotedFor(m *raftpb.Message) bool {
	status := c.node.BasicStatus()
	return m.GetType() == raftpb.MsgVote && m.GetTerm() == status.GetTerm() && m.GetFrom() == status.GetVote()
}

// stepTimeoutNow accepts a leadership transfer, unless this replica never leads or is in controlled
// shutdown, which the leader may not know yet. The leader then resumes when the transfer times out.
func (c *Core) stepTimeoutNow(m *raftpb.Message) {
	e := &c.election
	if e.transfer = nil; e.shuttingDown || c.neverLeads() {
		return
	}
	c.stepRaft(m)
	status := c.node.BasicStatus()
	if status.RaftState == raft.StateFollower && status.GetTerm() == m.GetTerm() {
		e.transfer, e.transferTicks = m, 0
	}
}

// retryTransfer accepts a leadership transfer that arrived before this replica had applied a membership
// change. That is usual when the leader itself is being replaced. Raft ignores such a transfer, and the
// leader would hold back all proposals for a whole election timeout.
func (c *Core) retryTransfer() {
	if m := c.election.transfer; m != nil && c.applied >= c.hard.Commit && c.members.votes(c.replica) {
		c.stepTimeoutNow(m)
		c.election.transfer = nil
		c.drainReady()
	}
}

// endLease forgets a leader that cannot lead this replica. Either it requests votes, because it has restarted
// before its failure was detected, or a late message has made this replica follow it after its link went
// down. Raft would ignore vote requests for the rest of the leader's lease, which never expires while the
// group is quiescent.
func (c *Core) endLease() {
	c.ignore(c.node.ForgetLeader())
	c.drainReady()
}

// tickDeferredVote drops the deferred vote request after deferVoteTicks.
func (c *Core) tickDeferredVote() {
	if e := &c.election; e.deferredVote != nil {
		if e.deferredTicks++; e.deferredTicks > deferVoteTicks {
			e.deferredVote = nil
		}
	}
}

// tickElection counts down to the next attempt.
func (c *Core) tickElection() {
	e := &c.election
	c.tickDeferredVote()
	if e.transferTicks++; e.transferTicks > electionTicks/2 { // the leader is about to resume
		e.transfer = nil
	}
	if c.leader == raft.None && e.scheduled && e.campaignIn > 0 {
		e.campaignIn--
	}
	if c.leader == raft.None && c.idleTicks%campaignTicks == 0 {
		c.askWitnesses()
	}
	if e.holdOff > 0 {
		e.holdOff--
	}
}

// maybeCampaign starts a campaign if one is due. It is called for every Effects, because raft may decline,
// for instance while a committed membership change is not applied.
func (c *Core) maybeCampaign() {
	c.retryTransfer()
	e := &c.election
	if c.leader != raft.None {
		e.scheduled, e.votedFor, e.losses = false, 0, 0
		return
	}
	if !c.members.votes(c.replica) || c.neverLeads() {
		return
	}
	if c.members.alone() {
		if c.applied >= c.hard.Commit && c.node.BasicStatus().RaftState == raft.StateFollower {
			c.Campaign()
			c.drainReady()
		}
		return
	}
	if e.shuttingDown || !c.members.quorum(c.reachable) {
		e.scheduled = false
		return
	}
	if !e.scheduled {
		e.scheduled, e.campaignIn = true, c.campaignDelay()
	}
	if e.campaignIn > 0 || c.mayBeElected() || c.backOff() {
		return
	}
	e.campaignIn, e.holdOff, e.votedFor = campaignTicks*(1+c.campaignRank()), campaignTicks, 0
	c.Campaign()
	c.drainReady()
}

// backOff counts a lost election, and reports whether the next campaign has to wait. When a message takes as
// long as campaignTicks, the waits of all ranks are over before the candidates learn that they have lost, and
// they would split the votes in every term.
func (c *Core) backOff() bool {
	e, status := &c.election, c.node.BasicStatus()
	rejected := status.GetVote() == c.replica && status.GetTerm() == e.rejectedTerm
	if !rejected || status.GetTerm() == e.lostTerm {
		return false
	}
	if e.losses, e.lostTerm = e.losses+1, status.GetTerm(); e.losses > 1 {
		e.campaignIn = c.campaignRank() * campaignTicks << min(e.losses-1, maxDoublings)
	}
	return e.campaignIn > 0
}

// campaignDelay returns the ticks before the first campaign of a replica that knows no leader. In a new group
// the preferred replica gets more time: its node may have thousands of replicas to start, and a leadership
// that another replica wins has to be transferred afterwards. The failure of a node ends the wait.
func (c *Core) campaignDelay() int {
	ticks, preferred := c.campaignRank()*campaignTicks, c.want.Preferred
	if c.term == bootstrapTerm && preferred != c.replica && c.members.votes(preferred) && c.eligible(preferred) {
		return ticks + electionTicks/2
	}
	return ticks
}

// noteVoteRejection records m if it rejects this replica's candidacy.
func (c *Core) noteVoteRejection(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgVoteResp && m.GetReject() {
		c.markRejected(m.GetFrom(), m.GetTerm())
	}
}

// markRejected notes that a replica will not vote for this one in a term.
func (c *Core) markRejected(replica, term uint64) {
	e := &c.election
	if term < e.rejectedTerm { // a stale rejection
		return
	}
	if term > e.rejectedTerm {
		e.rejectedBy, e.rejectedTerm = e.rejectedBy[:0], term
	}
	if !slices.Contains(e.rejectedBy, replica) {
		e.rejectedBy = append(e.rejectedBy, replica)
	}
}

// mayBeElected reports whether an election is under way that this replica can still win.
func (c *Core) mayBeElected() bool {
	status := c.node.BasicStatus()
	return status.RaftState == raft.StateCandidate && c.members.quorum(func(id uint64) bool {
		lost := status.GetTerm() == c.election.rejectedTerm && slices.Contains(c.election.rejectedBy, id)
		return c.reachable(id) && !lost
	})
}

// campaignRank returns how many eligible voters campaign before this replica. No two voters have the same
// rank, or they would split the votes repeatedly. Replicas on probation come last.
func (c *Core) campaignRank() int {
	rank, voters := 0, WithoutWitnesses(c.members.allVoters())
	earlier, last := true, c.onProbation(c.replica)
	for _, id := range campaignOrder(uint64(c.group), voters, c.want.Preferred) {
		earlier = earlier && id != c.replica
		precedes := earlier
		if c.onProbation(id) != last {
			precedes = last
		}
		if precedes && c.eligible(id) {
			rank++
		}
	}
	return rank
}
