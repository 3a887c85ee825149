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
		c.effects().StopFetch, c.install.running = c.install.running, false // a leader has everything
		c.insync.lead(c.replica)
		c.beginWithholding()
		c.want = wanted{Want: c.want.Want, open: len(c.want.Voters) > 0}
		if planted.StampEarly && c.handed > 0 && c.handed == c.applied {
			c.leadSent = c.term
			early := applier.Apply{Index: c.applied, Term: c.caughtUp.appliedTerm, Lead: c.term}
			c.effects().Applies = append(c.effects().Applies, early)
		}
	} else {
		c.insync.follow()
		c.withheld = nil
	}
	if !led {
		return false
	}
	c.preparer = nil
	c.pending = load{}
	c.endTransfer(nil)
	return true
}

// announce reports the leadership if there is news.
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
	want := !c.quiet()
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

// quiet reports that time does not matter for this group: it has only one member, or it knows its leader, has
// had nothing to do for a while and, if it leads, knows that all reachable members have everything. A quiet
// follower cannot notice that its leader is gone; it is told when a node goes down (NodeChanged), and when a
// node gives a replica up (ReplicaLost).
//
// That does not help a follower of a leader that is no member any more: one that was elected with the change
// that removes it in its log, and steps down once that is committed. Nor does it help one that reads a last
// message of its leader after the link has gone down. Raft's own timeout ends both.
//
// A leader stays awake until a change of the members is done, unless that waits for a replica that is away.
func (c *Core) quiet() bool {
	switch {
	case c.crowd.len() > 0:
		return false
	case c.leader != raft.None && c.members.votes(c.replica) &&
		(!c.members.votes(c.leader) || c.away(c.leader)):
		return false
	case c.members.alone():
		return !c.leading || !c.want.open // others are about to come
	case c.leader == raft.None && !c.isWitness(), c.idleTicks < quietTicks, c.appends.len() > 0,
		c.applied != c.last:
		return false
	case !c.leading:
		return !c.install.running
	case c.wants() && !slices.ContainsFunc(c.want.Voters, c.away):
		return false // a learner that is back may have missed its greeting, and would never stir
	}
	settled := !c.transferring() && !c.election.resigned && !c.members.joint() && c.members.quorum(c.reachable)
	return settled && len(c.commits.kept) == 0 && !c.withholds() && c.peersMatch(false) == c.last
}
