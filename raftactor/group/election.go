package group

import (
	"math/bits"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// How a leader is elected:
//
//  1. A follower gives up its leader: at once when the leader's node or replica is reported as failed
//     (replicaChanged), or else after raft's election timeout. Only a replica that is awake has a timeout.
//  2. Each turn ends with maybeCampaign. A voter without a leader waits by its rank, and then has raft send
//     PreVotes, which change no term.
//  3. A voter grants a request (stepVote) if it has no leader either, and the candidate's log is at least as
//     new as its own (Raft paper, section 5.4.1). A salvaged voter demands more; see abstention.go.
//  4. With a quorum of PreVotes, raft raises the term and requests votes. Each voter has one vote in a term,
//     which leaves it only when the WAL has it (storageAppend, deliver). So a term has at most one leader.
//  5. With a quorum of votes the replica leads (Core.noteRole), and raft appends an empty entry. Once that is
//     applied, so is all that earlier leaders have committed. The applier returns the Preparer (Applied), and
//     the leader announces that it is ready for proposals.
//
// A leadership transfer begins at step 4, by the old leader's MsgTimeoutNow (stepTimeoutNow).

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
	raft    *raftNode
	log     *replicaLog
	members *members
	out     *outbox

	campaignIn    int             // ticks until the next campaign; 0: at once
	holdOff       int             // ticks during which vote requests do not advance the campaign
	votedFor      uint64          // the candidate that got this vote and may still win; 0: none
	scheduled     bool            // campaignIn has been set since the leader was lost
	shuttingDown  bool            // controlled shutdown: this replica no longer campaigns
	deferredVote  *raftpb.Message // a PreVote that arrived while a leader was known
	deferredTicks int             // ticks since it arrived
	// transfer is a MsgTimeoutNow that raft would have ignored, and transferTicks its age.
	transfer      *raftpb.Message
	transferTicks int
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

// maybeCampaign starts a campaign if one is due. It is called for every Effects, because raft may decline,
// for instance while a committed membership change is not applied.
func (c *Core) maybeCampaign() {
	if c.election.retryTransfer() {
		c.drainReady()
	}
	if c.election.schedule() {
		c.raft.campaign()
		c.drainReady()
	}
}

// schedule sets the time of the next campaign, and reports whether one has to start now.
func (e *election) schedule() (isDue bool) {
	switch {
	case e.raft.hasLeader():
		e.scheduled, e.votedFor, e.losses = false, 0, 0
		return false
	case !e.members.votes(e.raft.replica) || e.raft.neverLeads():
		return false
	case e.members.alone():
		return e.log.applied >= e.log.hard.Commit && e.raft.BasicStatus().RaftState == raft.StateFollower
	case e.shuttingDown || !e.members.reachesQuorum():
		e.scheduled = false
		return false
	case !e.scheduled:
		e.scheduled, e.campaignIn = true, e.campaignDelay()
	}
	if e.campaignIn > 0 || e.mayBeElected() || e.backOff() {
		return false
	}
	e.campaignIn, e.holdOff, e.votedFor = campaignTicks*(1+e.members.campaignRank()), campaignTicks, 0
	return true
}

// campaignDelay returns the ticks before the first campaign of a replica that knows no leader. In a new group
// the preferred replica gets more time: its node may have thousands of replicas to start, and a leadership
// that another replica wins has to be transferred afterwards. The failure of a node ends the wait.
func (e *election) campaignDelay() int {
	ticks, preferred := e.members.campaignRank()*campaignTicks, e.members.want.Preferred
	mayCampaign := preferred != e.raft.replica && e.members.votes(preferred)
	if e.raft.term == bootstrapTerm && mayCampaign && e.members.eligible(preferred) {
		return ticks + electionTicks/2
	}
	return ticks
}

// campaignRank returns how many eligible voters campaign before this replica. No two voters have the same
// rank, or they would split the votes repeatedly. Replicas on probation come last.
func (ms *members) campaignRank() int {
	rank, voters := 0, WithoutWitnesses(ms.allVoters())
	earlier, last := true, ms.onProbation(ms.replica)
	for _, id := range campaignOrder(uint64(ms.group), voters, ms.want.Preferred) {
		earlier = earlier && id != ms.replica
		precedes := earlier
		if ms.onProbation(id) != last {
			precedes = last
		}
		if precedes && ms.eligible(id) {
			rank++
		}
	}
	return rank
}

// campaignOrder returns the voters in the order in which they campaign: the preferred replica, and then the
// others by id, starting at one that depends on the group.
//
// The replicas must agree on the order without a message, so RoundRobin cannot help. The ids of the groups
// that one node leads tend to be an arithmetic progression, and may all have the same remainder. Fibonacci
// hashing spreads such a progression almost evenly.
func campaignOrder(group uint64, voters []uint64, preferred uint64) []uint64 {
	const goldenRatio = 0x9E3779B97F4A7C15 // 2^64 divided by the golden ratio
	order := make([]uint64, 0, len(voters))
	if at := slices.Index(voters, preferred); at >= 0 {
		order, voters = append(order, preferred), slices.Concat(voters[:at], voters[at+1:])
	}
	first, _ := bits.Mul64(group*goldenRatio, uint64(len(voters)))
	return append(append(order, voters[first:]...), voters[:first]...)
}

// mayBeElected reports whether an election is under way that this replica can still win.
func (e *election) mayBeElected() bool {
	status := e.raft.BasicStatus()
	return status.RaftState == raft.StateCandidate && e.members.quorum(func(id uint64) bool {
		lost := status.GetTerm() == e.rejectedTerm && slices.Contains(e.rejectedBy, id)
		return e.members.reachable(id) && !lost
	})
}

// backOff counts a lost election, and reports whether the next campaign has to wait. When a message takes as
// long as campaignTicks, the waits of all ranks are over before the candidates learn that they have lost, and
// they would split the votes in every term.
func (e *election) backOff() bool {
	status := e.raft.BasicStatus()
	rejected := status.GetVote() == e.raft.replica && status.GetTerm() == e.rejectedTerm
	if !rejected || status.GetTerm() == e.lostTerm {
		return false
	}
	if e.losses, e.lostTerm = e.losses+1, status.GetTerm(); e.losses > 1 {
		e.campaignIn = e.members.campaignRank() * campaignTicks << min(e.losses-1, maxDoublings)
	}
	return e.campaignIn > 0
}

// noteVoteRejection records m if it rejects this replica's candidacy.
func (e *election) noteVoteRejection(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgVoteResp && m.GetReject() {
		e.markRejected(m.GetFrom(), m.GetTerm())
	}
}

// markRejected notes that a replica will not vote for this one in a term.
func (e *election) markRejected(replica, term uint64) {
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

// tick counts down to the next attempt.
func (e *election) tick(idleTicks int) {
	e.tickDeferredVote()
	if e.transferTicks++; e.transferTicks > electionTicks/2 { // the leader is about to resume
		e.transfer = nil
	}
	if !e.raft.hasLeader() && e.scheduled && e.campaignIn > 0 {
		e.campaignIn--
	}
	if !e.raft.hasLeader() && idleTicks%campaignTicks == 0 {
		e.askWitnesses()
	}
	if e.holdOff > 0 {
		e.holdOff--
	}
}

// tickDeferredVote drops the deferred vote request after deferVoteTicks.
func (e *election) tickDeferredVote() {
	if e.deferredTicks++; e.deferredTicks > deferVoteTicks {
		e.deferredVote = nil
	}
}

// NodeChanged handles a link event. A node whose link went down counts as failed even if the link is up
// again: a leader on it may not have survived, and a quiescent follower would never find out. A leader that
// did survive reasserts itself when it gets a vote request or is woken.
func (c *Core) NodeChanged(m NodeChanged) {
	up := !m.Down && c.members.alive(m.Node)
	c.drainReady() // a message of this turn may have changed who leads
	known := c.members.all()
	if c.raft.hasLeader() && !slices.Contains(known, c.raft.leader) { // a replica that joins knows no members
		known = append(known, c.raft.leader)
	}
	for _, id := range known {
		if id != c.replica && c.members.nodeOf(id) == m.Node {
			if !up {
				delete(c.members.offline, id) // the node repeats its offline notices when it is back
			}
			c.replicaChanged(id, up)
		}
	}
	c.updateIgnored()
}

// replicaChanged handles a member that has become reachable or unreachable.
func (c *Core) replicaChanged(id uint64, up bool) {
	c.raft.dirty = true
	c.reconfiguration.probe = 0 // the replica may have lost its disk since it acknowledged the probe
	if c.raft.leading && c.reconfiguration.wants() {
		c.quiescence.wake() // a change of the voters that waited for this replica may be possible now
	}
	c.isr.awaitResponse(id, up)
	switch {
	case c.raft.leading && up:
		c.commitNotifier.sendHeartbeat(id)
	case c.raft.leading:
		c.commitNotifier.probe(id)
		c.raft.ReportSnapshot(id, raft.SnapshotFailure)
	case !up:
		c.election.markRejected(id, c.raft.BasicStatus().GetTerm())
		if id == c.raft.leader {
			c.forgetLeader()
		}
	case !c.raft.hasLeader() && !c.members.votes(c.replica):
		// A learner never campaigns, so a quiescent leader would not notice that the learner has forgotten
		// it.
		c.quiescence.wakeLeader(id)
	}
	c.isr.update(c.now)
	c.election.campaignSooner()
}

// forgetLeader makes raft forget a failed leader, and then processes the deferred vote request.
func (c *Core) forgetLeader() {
	c.raft.forgetLeader()
	c.drainReady()
	if m := c.election.deferredVote; m != nil {
		c.election.deferredVote = nil
		c.stepVote(m)
	}
}

// campaignSooner cuts the wait for the next campaign to what this replica's rank requires, unless it has
// voted for a candidate that is still reachable.
func (e *election) campaignSooner() {
	if e.votedFor == 0 || !e.members.reachable(e.votedFor) {
		e.votedFor, e.campaignIn = 0, min(e.campaignIn, e.members.campaignRank()*campaignTicks)
	}
}

// stepVote handles MsgPreVote and MsgVote as the table at election describes.
func (c *Core) stepVote(m *raftpb.Message) {
	if c.raft.leading && m.GetType() == raftpb.MsgPreVote && !isTransfer(m) && c.members.reachesQuorum() {
		c.commitNotifier.sendHeartbeat(m.GetFrom())
		return
	}
	// The leader cannot lead this replica if it requests votes, because it has restarted before its failure was
	// detected, or if a late message has made this replica follow it after its link went down. Raft would
	// ignore vote requests for the rest of its lease, which never expires while the group is quiescent.
	if m.GetFrom() == c.raft.leader || c.raft.hasLeader() && !c.members.connected(c.raft.leader) {
		c.raft.forgetLeader()
		c.drainReady()
	}
	c.raft.step(m)
	// The candidate may be partitioned from the leader alone, and has woken the followers. If the leader stayed
	// quiescent, they would time out and elect another, while the old leader kept serving the group.
	if !c.raft.leading && !isTransfer(m) {
		c.quiescence.askLeader()
	}
	c.election.noteRequest(m)
}

// noteRequest moves this replica's own campaign, after raft has handled a vote request.
func (e *election) noteRequest(m *raftpb.Message) {
	switch {
	case e.raft.hasLeader() && m.GetType() == raftpb.MsgPreVote:
		e.deferredVote, e.deferredTicks = m, 0
	case e.log.end().newerThan(endIn(m)):
		if e.holdOff == 0 {
			e.campaignSooner()
		}
	case e.hasVotedFor(m):
		e.scheduled, e.campaignIn, e.votedFor = true, electionTicks, m.GetFrom()
	default: // it may win
		e.campaignIn, e.holdOff = max(e.campaignIn, campaignTicks), campaignTicks
	}
}

// hasVotedFor reports whether this replica granted the vote request m. The vote may not be durable yet.
func (e *election) hasVotedFor(m *raftpb.Message) bool {
	status := e.raft.BasicStatus()
	return m.GetType() == raftpb.MsgVote && m.GetTerm() == status.GetTerm() && m.GetFrom() == status.GetVote()
}

// stepTimeoutNow accepts a leadership transfer, unless this replica never leads or is in controlled
// shutdown, which the leader may not know yet. The leader then resumes when the transfer times out.
func (e *election) stepTimeoutNow(m *raftpb.Message) {
	if e.transfer = nil; e.shuttingDown || e.raft.neverLeads() {
		return
	}
	e.raft.step(m)
	status := e.raft.BasicStatus()
	if status.RaftState == raft.StateFollower && status.GetTerm() == m.GetTerm() {
		e.transfer, e.transferTicks = m, 0
	}
}

// retryTransfer accepts a leadership transfer that arrived before this replica had applied a membership
// change. That is usual when the leader itself is being replaced. Raft ignores such a transfer, and the
// leader would hold back all proposals for a whole election timeout.
func (e *election) retryTransfer() (isRetried bool) {
	if e.transfer == nil || e.log.applied < e.log.hard.Commit || !e.members.votes(e.raft.replica) {
		return false
	}
	e.stepTimeoutNow(e.transfer)
	e.transfer = nil
	return true
}

// RaiseTerm handles the message RaiseTerm. The followers learn the term when the leader campaigns.
func (c *Core) RaiseTerm(to uint64) {
	if c.drainReady(); !c.raft.leading || c.raft.term >= to {
		return
	}
	c.enterTerm(to)
}

// enterTerm makes this replica a follower without a leader in a higher term. Raft takes one from any message
// (Raft §5.1), so the replica sends one to itself. That must not be a response: raft drops those unless the
// sender is a member, and a salvaged replica may have lost the membership.
func (c *Core) enterTerm(to uint64) {
	c.quiescence.wake()
	c.raft.step(newMessage(raftpb.MsgForgetLeader, c.replica, c.replica, to))
	c.drainReady()
}
