package group

import (
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// noteRole takes over role and term from a Ready, and reports whether a leadership ended. The Preparer ends
// with it: its proposals may never commit, so its view of the tail is void.
func (c *Core) noteRole(rd raft.Ready) (lost bool) {
	led, term := c.leading, c.term
	if rd.HardState != nil {
		c.term = rd.GetTerm()
	}
	if rd.SoftState != nil {
		c.leader = rd.Lead
		c.leading = rd.RaftState == raft.StateLeader
	}
	if led == c.leading && (!led || c.term == term) {
		return false
	}
	if c.leading {
		// A leader needs no snapshot.
		c.effects().StopFetch, c.snapshotTransfer.running = c.snapshotTransfer.running, false
		c.isr.lead(c.replica)
		c.resetWitnessReplication()
		c.want = wanted{Want: c.want.Want, open: len(c.want.Voters) > 0}
		if planted.StampEarly && c.handed > 0 && c.handed == c.applied {
			c.leadSent = c.term
			early := applier.Apply{Index: c.applied, Term: c.caughtUp.appliedTerm, Lead: c.term}
			c.effects().Applies = append(c.effects().Applies, early)
		}
	} else {
		c.isr.follow()
		c.witnesses = nil
	}
	if !led {
		return false
	}
	c.preparer = nil
	c.pending = load{}
	c.endTransfer(nil)
	return true
}

// announce emits LeaderChanged if the leader, the term or the readiness has changed.
func (c *Core) announce() {
	now := LeaderChanged{Group: c.group, Leader: c.leader, Term: c.term, Ready: c.preparer != nil}
	if now.Leader == 0 && c.announced == (LeaderChanged{}) || now == c.announced {
		return // a replica that has not heard of a leader yet has no news
	}
	c.announced = now
	c.effects().Changes = append(c.effects().Changes, now)
}

// wake works out whether the group wants ticks.
func (c *Core) wake() {
	want := !c.quiescent()
	if want == c.awake {
		return
	}
	c.awake = want
	if want {
		c.effects().Wake = WakeUp
	} else {
		c.effects().Wake = WakeQuiet
	}
}

// quiescent reports whether the group can do without ticks. That is so if it has a single member, or if it
// knows its leader and has been idle for quiesceTicks. On a leader, all reachable members must also have the
// whole log. A quiescent follower cannot time out on a dead leader; it relies on NodeChanged and ReplicaLost.
//
// In two cases neither event comes, so the follower stays awake for raft's election timeout. Its leader may
// no longer be a voter: it was elected with its own removal in its log, and steps down once that is
// committed. Or the follower has read a last message of its leader after the link went down.
//
// A leader stays awake until a membership change is done, unless the change waits for an unreachable replica.
func (c *Core) quiescent() bool {
	switch {
	case c.blocked.len() > 0:
		return false
	case c.leader != raft.None && c.members.votes(c.replica) &&
		(!c.members.votes(c.leader) || c.unreachable(c.leader)):
		return false
	case c.members.alone():
		return !c.leading || !c.wants() // members are about to be added
	case c.leader == raft.None && !c.isWitness(), c.idleTicks < quiesceTicks, c.appends.len() > 0,
		c.awaitsResponse(),
		c.applied != c.last:
		return false
	case !c.leading:
		return !c.snapshotTransfer.running
	case c.healthierReplica() != 0:
		return false
	case c.wants() && !slices.ContainsFunc(c.want.Voters, c.unreachable):
		// A learner that is back may have missed the heartbeat, and would never wake the leader.
		return false
	}
	settled := !c.transferring() && !c.election.shuttingDown && !c.members.joint() &&
		c.members.quorum(c.reachable)
	return settled && len(c.commitNotifier.kept) == 0 && !c.hasWitnessBacklog() && c.peersMatch(false) == c.last
}
