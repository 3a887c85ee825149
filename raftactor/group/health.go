package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/health"
)

// memberHealth moves leadership away from unhealthy nodes. Each group decides for itself, so that none loses
// its quorum by it. Raft still decides who leads, so nothing here affects safety.
//
//	grade of the leader's node   what happens
//	PartlyLinked or worse        The leader transfers its leadership to a healthier member of the ISR.
//	Stalled                      The followers also treat the leader as unreachable, and elect another. They
//	                             ignore its appends, heartbeats and campaigns, and still count its responses.
type memberHealth struct {
	grade   func(node int32) health.Grade // nil: all nodes are healthy
	ignored []uint64                      // the result of stalledMembers; usually nil
	// needed is set when a witness has rejected a candidate, whose log only a stalled replica can complete.
	needed  bool
	retryIn int // ticks until the next transfer
}

// healthRetryTicks is the pause between two transfers for health. Proposals wait during each attempt.
const healthRetryTicks = 3 * electionTicks

func (c *Core) gradeOf(replica uint64) health.Grade {
	if c.health.grade == nil {
		return health.Healthy
	}
	return c.health.grade(c.nodeOf(replica))
}

// HealthChanged tells the core that CoreConfig.Grade has changed for a node.
func (c *Core) HealthChanged() {
	c.drainReady() // A message of this turn may have changed who leads.
	c.health.retryIn = 0
	c.tickHealth()
}

func (c *Core) tickHealth() {
	c.updateIgnored()
	if c.health.retryIn > 0 {
		c.health.retryIn--
	} else if c.healthierReplica() != 0 && !c.transferring() {
		if to := c.transferTarget(c.members.Voters, c.isHealthier); to != 0 {
			c.health.retryIn = healthRetryTicks
			c.beginTransfer(to, nil)
		}
	}
}

// healthierReplica returns a replica that should lead in the place of this one, or 0. A move is useless if
// every quorum includes an impaired disk.
func (c *Core) healthierReplica() uint64 {
	if !c.leading || c.gradeOf(c.replica) <= health.OnProbation {
		return 0
	}
	works := func(id uint64) bool { return c.reachable(id) && c.gradeOf(id) < health.Impaired }
	if at := slices.IndexFunc(c.members.Voters, c.isHealthier); at >= 0 && c.members.quorum(works) {
		return c.members.Voters[at]
	}
	return 0
}

func (c *Core) isHealthier(replica uint64) bool {
	return c.gradeOf(replica) < min(c.gradeOf(c.replica), health.Impaired) && c.isr.has(replica) &&
		c.active(replica)
}

// healthiest keeps those of the replicas that have the best grade.
func (c *Core) healthiest(replicas []uint64) []uint64 {
	best := health.Stalled
	for _, id := range replicas {
		best = min(best, c.gradeOf(id))
	}
	return slices.DeleteFunc(replicas, func(id uint64) bool { return c.gradeOf(id) > best })
}

// stalledMembers returns the other voters on stalled nodes, if the group has a quorum without them.
func (c *Core) stalledMembers() (stalled []uint64) {
	for _, id := range c.members.Voters {
		if id != c.replica && c.gradeOf(id) == health.Stalled {
			stalled = append(stalled, id)
		}
	}
	works := func(id uint64) bool { return c.connected(id) && c.gradeOf(id) != health.Stalled }
	if stalled == nil || c.leader != raft.None && !slices.Contains(stalled, c.leader) {
		c.health.needed = false
	}
	if stalled == nil || c.health.needed || !c.members.quorum(works) {
		return nil
	}
	return stalled
}

// updateIgnored handles a replica that is ignored from now on, or no longer, like a change of its link.
func (c *Core) updateIgnored() {
	before := c.health.ignored
	c.health.ignored = c.stalledMembers()
	for _, id := range slices.Concat(before, c.health.ignored) {
		if slices.Contains(before, id) != slices.Contains(c.health.ignored, id) {
			c.replicaChanged(id, c.reachable(id))
		}
	}
}

// noteShortLog stops ignoring the stalled replicas, at the witness and at the candidate, when m shows that
// the candidate cannot win. A stalled leader then brings the candidate up to date, and transfers to it.
func (c *Core) noteShortLog(m *raftpb.Message) {
	if len(c.health.ignored) == 0 {
		return
	}
	if m.GetType() == raftpb.MsgPreVoteResp && m.GetReject() && IsWitness(m.GetFrom()) ||
		m.GetType() == raftpb.MsgPreVote && c.isWitness() && c.hasNewerLog(m) {
		c.health.needed = true
		c.updateIgnored()
	}
}

// ignores reports whether m would keep or make a replica on a stalled node the leader.
func (c *Core) ignores(m *raftpb.Message) bool {
	if !slices.Contains(c.health.ignored, m.GetFrom()) {
		return false
	}
	return fromLeader(m.GetType()) || m.GetType() == raftpb.MsgPreVote || m.GetType() == raftpb.MsgVote
}
