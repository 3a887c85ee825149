package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// This file decides which replica stands for election, and when, instead of raft's random timeouts, which
// would take a second or two. Raft decides who wins (PreVote, then votes), so nothing here can do harm.
//
// A replica stands when it knows no leader, has a vote, and can reach a majority. Those that can be reached
// stand one after the other, so that two do not split the votes: the preferred replica first, then the
// others by id, beginning at a place that depends on the group, so that the groups of a node that died
// spread over the ones that live.
//
//	what happens                          what follows
//	the leader's node goes down           it is forgotten; the first stands at once, the others later
//	the leader's replica is given up      it is forgotten too, though its node can be reached; see lost
//	the leader asks for votes             it is forgotten too: it has died, and was back before that was seen
//	a node comes up                       there may be a majority now
//	a request for votes of a replica      it is told who leads (a leader), or the request is kept, in case the
//	that knows no leader                  leader is lost in a moment (a follower), as one socket closes
//	                                      before the other
//	a request while the leader is there   the leader hears of it, or it might sleep until others have
//	                                      replaced it
//	a request of somebody who knows less  whoever knows more stands in turn from now on, not at the end of his
//	                                      wait; but not while an election is under way, or a replica with
//	                                      an old log could keep the others from ever agreeing
//	this replica gives its vote           it stands no sooner than raft itself would, as long as the candidate
//	                                      can be reached: disks may take long, and a new term would end an
//	                                      election that is about to be won
//	votes are split                       a candidate that those who can be reached have refused stands again
//	                                      in its turn; raft would let it wait for one to two seconds
type election struct {
	stand    int             // ticks until this replica stands again; 0: at once
	standing bool            // stand has been set since there was a leader
	calm     int             // ticks during which requests do not make this replica stand sooner
	chosen   uint64          // the candidate that has this replica's vote and may still win; 0: none
	resigned bool            // this replica stands no more
	parked   *raftpb.Message // a request for votes that came while there was a leader
	parkedAt int             // ticks since
	lastTerm uint64          // term of the last entry of the log
	// The replicas that will not vote for this one in a term: they refused, or their node went down, and the
	// request or its answer may be lost.
	without     []uint64
	withoutTerm uint64
}

const (
	// standTicks is between two attempts of the same replica, and between the first attempts of neighbours.
	standTicks = 2
	// parkTicks is how long a request for votes is kept. Two nodes may notice at different times that a third
	// is silent, and this is the largest difference. An older request comes from a node that was itself
	// frozen or cut off, and that has found the leader since.
	parkTicks = 3
)

// NodeChanged says that a node can be reached now, or cannot any more; alive tells which.
func (c *Core) NodeChanged(node int32) { c.linkChanged(node, c.alive(node)) }

// linkChanged takes a node for gone if its link was down, whatever alive says by now: a leader that was there
// may not have come back with it, and a sleeping follower would never find out. One that has says so when it
// is asked for its vote, or stirred.
func (c *Core) linkChanged(node int32, up bool) {
	c.settle() // a message of this turn may have changed who leads
	known := c.members.all()
	if c.leader != raft.None && !slices.Contains(known, c.leader) { // a replica that joins knows no members
		known = append(known, c.leader)
	}
	for _, id := range known {
		if id != c.replica && c.nodeOf(id) == node {
			if !up {
				delete(c.lost, id) // when the node is back, it says so again
			}
			c.replicaChanged(id, up)
		}
	}
}

func (c *Core) replicaChanged(id uint64, up bool) {
	c.dirty = true
	c.want.probe = 0 // the replica may have lost its disk since it acknowledged the probe
	if c.leading && c.wants() {
		c.idleTicks = 0 // a change of the voters that waited for this replica may be possible now
	}
	switch {
	case c.leading && up:
		c.reassure(id)
	case c.leading:
		c.node.ReportUnreachable(id)
		c.node.ReportSnapshot(id, raft.SnapshotFailure)
	case !up:
		c.doWithout(id, c.node.BasicStatus().GetTerm())
		if id == c.leader {
			c.forgetLeader()
		}
	case c.leader == raft.None && !c.members.votes(c.replica):
		c.stir(id) // a learner never stands, so a leader that sleeps would not know that it was forgotten
	}
	c.measure()
	c.standSooner()
}

// standSooner has this replica stand in its turn from now on, unless it waits for the one that it has chosen.
func (c *Core) standSooner() {
	e := &c.election
	if e.chosen == 0 || !c.reachable(e.chosen) {
		e.chosen, e.stand = 0, min(e.stand, c.turn()*standTicks)
	}
}

// forgetLeader gives up a leader whose node is down, or that is gone, and considers the candidates that want
// to replace it.
func (c *Core) forgetLeader() {
	c.ignore(c.node.ForgetLeader())
	c.settle()
	if m := c.election.parked; m != nil {
		c.election.parked = nil
		c.stepVote(m)
	}
}

// reassure tells a replica who leads. Raft itself has no way to ask for a heartbeat. The replica may have
// been restarted without anybody noticing: once it answers, it has to learn how much is committed, although
// it is known to have everything.
func (c *Core) reassure(replica uint64) {
	c.dirty = true
	c.node.ReportUnreachable(replica)
	match := uint64(0)
	if p, found := c.node.Status().Progress[replica]; found {
		match = p.Match
	}
	c.effects().Send = append(c.effects().Send, &raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(c.replica), To: &replica, Term: new(c.term),
		Commit: new(min(match, c.hard.Commit)),
	})
}

// stepVote hands raft a request for votes, unless it knows better what to do with it.
func (c *Core) stepVote(m *raftpb.Message) {
	if c.leading && m.GetType() == raftpb.MsgPreVote && !isTransfer(m) && c.members.quorum(c.reachable) {
		c.reassure(m.GetFrom())
		return
	}
	if m.GetFrom() == c.leader {
		c.forgetReturned()
	}
	leader := c.leader
	c.give(m)
	c.warn(leader, m)
	switch {
	case c.leader != raft.None && m.GetType() == raftpb.MsgPreVote:
		c.election.parked, c.election.parkedAt = m, 0
	case m.GetLogTerm() < c.election.lastTerm,
		m.GetLogTerm() == c.election.lastTerm && m.GetIndex() < c.last:
		if c.election.calm == 0 {
			c.standSooner()
		}
	case c.hasVotedFor(m):
		c.election.standing, c.election.stand, c.election.chosen = true, electionTicks, m.GetFrom()
	default: // it may win
		c.election.stand, c.election.calm = max(c.election.stand, standTicks), standTicks
	}
}

// warn tells a leader that somebody wants its place, though it can be reached: the candidate may hear nothing
// of it while others do. A leader that sleeps would not know, and its followers, awake now, would take its
// silence for its end. It would go on to answer for the group while another one leads.
func (c *Core) warn(leader uint64, m *raftpb.Message) {
	if leader != raft.None && !c.leading && !isTransfer(m) && c.reachable(leader) {
		c.stir(leader)
	}
}

// stir wakes a replica that may lead, with an acknowledgement that it has had already. One of a newer term
// ends its leadership; a replica that does not lead sleeps on, or it would count the silence of its leader.
func (c *Core) stir(replica uint64) {
	c.effects().Send = append(c.effects().Send, &raftpb.Message{
		Type: raftpb.MsgAppResp.Enum(), From: new(c.replica), To: &replica,
		Term: new(c.node.BasicStatus().GetTerm()), Index: new(min(c.applied, c.tail.last())),
	})
}

// hasVotedFor tells whether a request for votes got this replica's, which may not be durable yet.
func (c *Core) hasVotedFor(m *raftpb.Message) bool {
	status := c.node.BasicStatus()
	return m.GetType() == raftpb.MsgVote && m.GetTerm() == status.GetTerm() && m.GetFrom() == status.GetVote()
}

// stepTimeoutNow accepts a leadership transfer, unless this replica has resigned, which the leader has not
// heard yet. The leader goes on when raft gives the transfer up.
func (c *Core) stepTimeoutNow(m *raftpb.Message) {
	if !c.election.resigned && !c.isWitness() {
		c.give(m)
	}
}

// forgetReturned gives up a leader that asks for votes: it has died, and was back before anybody noticed.
// Raft would stay with it for the rest of its lease, which does not run out while the group sleeps.
func (c *Core) forgetReturned() {
	c.ignore(c.node.ForgetLeader())
	c.settle()
}

// tickParked forgets a request for votes that has been kept for long enough.
func (c *Core) tickParked() {
	if e := &c.election; e.parked != nil {
		if e.parkedAt++; e.parkedAt > parkTicks {
			e.parked = nil
		}
	}
}

// tickElection counts down to the next attempt.
func (c *Core) tickElection() {
	e := &c.election
	c.tickParked()
	if c.leader == raft.None && e.standing && e.stand > 0 {
		e.stand--
	}
	if c.leader == raft.None && c.idleTicks%standTicks == 0 {
		c.askWitnesses()
	}
	if e.calm > 0 {
		e.calm--
	}
}

// maybeCampaign makes the replica a candidate if it is its turn. It is called in every turn of the core,
// since raft may decline: while a committed change of the membership is not applied, for instance.
func (c *Core) maybeCampaign() {
	e := &c.election
	if c.leader != raft.None {
		e.standing, e.chosen = false, 0
		return
	}
	if !c.members.votes(c.replica) || c.isWitness() {
		return
	}
	if c.members.alone() {
		if c.applied >= c.hard.Commit && c.node.BasicStatus().RaftState == raft.StateFollower {
			c.Campaign()
			c.settle()
		}
		return
	}
	if e.resigned || !c.members.quorum(c.reachable) {
		e.standing = false
		return
	}
	if !e.standing {
		e.standing, e.stand = true, c.turn()*standTicks
	}
	if e.stand > 0 || c.mayBeElected() {
		return
	}
	e.stand, e.calm, e.chosen = standTicks*(1+c.turn()), standTicks, 0
	c.Campaign()
	c.settle()
}

// noteRefusal hears that somebody does not vote for this replica.
func (c *Core) noteRefusal(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgVoteResp && m.GetReject() {
		c.doWithout(m.GetFrom(), m.GetTerm())
	}
}

// doWithout notes that a replica will not vote for this one in a term.
func (c *Core) doWithout(replica, term uint64) {
	e := &c.election
	if term < e.withoutTerm { // belated
		return
	}
	if term > e.withoutTerm {
		e.without, e.withoutTerm = e.without[:0], term
	}
	if !slices.Contains(e.without, replica) {
		e.without = append(e.without, replica)
	}
}

// mayBeElected tells whether an election is under way that this replica can still win.
func (c *Core) mayBeElected() bool {
	status := c.node.BasicStatus()
	return status.RaftState == raft.StateCandidate && c.members.quorum(func(id uint64) bool {
		lost := status.GetTerm() == c.election.withoutTerm && slices.Contains(c.election.without, id)
		return c.reachable(id) && !lost
	})
}

// turn returns how many of those that have a vote, can be reached and stay stand before this one. No two of
// them have the same turn, or they would split the votes again and again.
func (c *Core) turn() int {
	voters := WithoutWitnesses(c.members.electors())
	first := int(uint64(c.group) % uint64(max(1, len(voters))))
	order := make([]uint64, 0, len(voters)+1)
	order = append(order, c.want.Preferred)
	order = append(append(order, voters[first:]...), voters[:first]...)
	turn := 0
	for i, id := range order {
		switch {
		case id == c.replica:
			return turn
		case i > 0 && id == c.want.Preferred: // has had its turn
		case slices.Contains(voters, id) && c.stays(id):
			turn++
		}
	}
	return turn
}
