package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/health"
)

// This file moves leadership away from unhealthy nodes. Each group decides for itself, so that none loses
// its quorum by it. Raft still decides who leads, so nothing here affects safety.
//
//	grade of the leader's node   what happens
//	PartlyLinked or worse        The leader transfers its leadership to a healthier member of the ISR.
//	Stalled                      The followers also treat the leader as unreachable, and elect another. They
//	                             ignore its appends, heartbeats and campaigns, and still count its responses.

// healthRetryTicks is the pause between two transfers for health. Proposals wait during each attempt.
const healthRetryTicks = 3 * electionTicks

// HealthChanged tells the core that CoreConfig.Grade has changed for a node.
func (c *Core) HealthChanged() {
	c.drainReady() // A message of this turn may have changed who leads.
	c.transfer.retryIn = 0
	c.tickHealth()
}

func (c *Core) tickHealth() {
	c.updateIgnored()
	c.beginTransfer(c.transfer.tickHealth())
}

// tickHealth returns the target of a transfer for health if one is due, or 0.
func (t *transfer) tickHealth() (to uint64) {
	if t.retryIn > 0 {
		t.retryIn--
	} else if t.healthierReplica() != 0 && !t.running() {
		if to = t.target(t.members.Voters, t.isHealthier); to != 0 {
			t.retryIn = healthRetryTicks
		}
	}
	return to
}

// healthierReplica returns a replica that should lead in the place of this one, or 0. A move is useless if
// every quorum includes an impaired disk.
func (t *transfer) healthierReplica() uint64 {
	if !t.raft.leading || t.members.gradeOf(t.raft.replica) <= health.OnProbation {
		return 0
	}
	works := func(id uint64) bool { return t.members.reachable(id) && t.members.gradeOf(id) < health.Impaired }
	if at := slices.IndexFunc(t.members.Voters, t.isHealthier); at >= 0 && t.members.quorum(works) {
		return t.members.Voters[at]
	}
	return 0
}

func (t *transfer) isHealthier(replica uint64) bool {
	return t.members.gradeOf(replica) < min(t.members.gradeOf(t.raft.replica), health.Impaired) &&
		t.isr.has(replica) && t.members.active(replica)
}

// healthiest keeps those of the replicas that have the best grade.
func (ms *members) healthiest(replicas []uint64) []uint64 {
	best := health.Stalled
	for _, id := range replicas {
		best = min(best, ms.gradeOf(id))
	}
	return slices.DeleteFunc(replicas, func(id uint64) bool { return ms.gradeOf(id) > best })
}

// stalledMembers returns the other voters on stalled nodes, if the group has a quorum without them.
func (ms *members) stalledMembers(leader uint64) (stalled []uint64) {
	for _, id := range ms.Voters {
		if id != ms.replica && ms.gradeOf(id) == health.Stalled {
			stalled = append(stalled, id)
		}
	}
	works := func(id uint64) bool { return ms.connected(id) && ms.gradeOf(id) != health.Stalled }
	if stalled == nil || leader != raft.None && !slices.Contains(stalled, leader) {
		ms.needed = false
	}
	if stalled == nil || ms.needed || !ms.quorum(works) {
		return nil
	}
	return stalled
}

// updateIgnored handles a replica that is ignored from now on, or no longer, like a change of its link.
func (c *Core) updateIgnored() {
	before := c.members.ignored
	c.members.ignored = c.members.stalledMembers(c.raft.leader)
	for _, id := range slices.Concat(before, c.members.ignored) {
		if slices.Contains(before, id) != slices.Contains(c.members.ignored, id) {
			c.replicaChanged(id, c.members.reachable(id))
		}
	}
}

// noteShortLog reports whether m shows, at the witness or at the candidate, that the candidate cannot win.
// Then the stalled replicas are no longer to be ignored: a stalled leader brings the candidate up to date,
// and transfers to it. end is that of this replica's log.
func (ms *members) noteShortLog(m *raftpb.Message, end logEnd) bool {
	isShort := len(ms.ignored) > 0 &&
		(m.GetType() == raftpb.MsgPreVoteResp && m.GetReject() && IsWitness(m.GetFrom()) ||
			m.GetType() == raftpb.MsgPreVote && IsWitness(ms.replica) && end.newerThan(endIn(m)))
	ms.needed = ms.needed || isShort
	return isShort
}

// ignores reports whether m would keep or make a replica on a stalled node the leader.
func (ms *members) ignores(m *raftpb.Message) bool {
	if !slices.Contains(ms.ignored, m.GetFrom()) {
		return false
	}
	return fromLeader(m.GetType()) || m.GetType() == raftpb.MsgPreVote || m.GetType() == raftpb.MsgVote
}
