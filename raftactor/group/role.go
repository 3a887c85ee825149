package group

import (
	"go.etcd.io/raft/v3"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// noteRole takes over role and term from a Ready, and reports whether a leadership ended. The Preparer ends
// with it: its proposals may never commit, so its view of the tail is void.
func (c *Core) noteRole(rd raft.Ready) (lost bool) {
	led, term := c.leading, c.term
	if rd.SoftState != nil || rd.HardState != nil && rd.GetTerm() != term {
		c.wake()
		c.wait, c.commitNotifier.takers = wait{}, nil
	}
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
		out := c.effects()
		out.StopFetch, c.snapshotTransfer.running = out.StopFetch || c.snapshotTransfer.running, false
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
