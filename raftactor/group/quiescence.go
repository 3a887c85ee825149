package group

import (
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// This file decides when a group gets ticks. The package comment has the rules.

// wait is what a replica expects of its peers. A leader expects that its log up to index is committed and on
// all reachable followers. When that has happened, it waits for the entries that it has appended meanwhile,
// so a follower that falls behind slowly is noticed too. A follower with uncommitted entries expects any
// message of its leader.
type wait struct {
	pending bool
	overdue bool
	since   uint64 // the time at which the wait began
	ticks   int    // that raft has got since then

	index        uint64
	witnessIndex uint64 // witnesses get their entries later; see witnessReplication
	probing      bool   // a reachable follower lacks entries, and raft sends it none without a heartbeat
}

// Advance sets the time, in ticks of the Clock, for the calls that follow. A busy leader does its periodic
// work here, in turns that it has anyway.
func (c *Core) Advance(now uint64) {
	if now == c.now {
		return
	}
	c.now, c.commitNotifier.turns = now, 0
	if !c.leading {
		return
	}
	c.maybeAge()
	if c.witnesses != nil {
		c.witnesses.due = true
		c.updateISR() // No event announces that a follower's node is shutting down.
	}
}

// Due returns the time at which the core needs its next turn, or 0 if it needs none. While the core is Awake,
// the turn has to call Tick.
func (c *Core) Due() uint64 {
	switch {
	case c.awake:
		return c.now + 1
	case c.wait.pending:
		return c.wait.since + c.patience()
	case c.hasIdleWork():
		return c.activeAt + idleWorkTicks
	}
	return 0
}

// Awake reports whether the core needs every tick.
func (c *Core) Awake() bool { return c.awake }

// checkTime runs at the end of a turn. It does what is due, and works out whether the core needs ticks.
func (c *Core) checkTime() {
	if c.leading {
		c.updateLeaderWait()
	} else if pending := c.leader != raft.None && c.hard.Commit < c.last; pending != c.wait.pending {
		c.wait = wait{pending: pending, since: c.now}
	}
	if w := &c.wait; w.pending && !w.overdue && c.now >= w.since+c.patience() {
		c.becomeOverdue()
	}
	if c.now >= c.activeAt+idleWorkTicks && c.hasIdleWork() {
		c.doIdleWork()
	}
	c.awake = !c.quiescent()
}

// patience returns after how many ticks a wait is overdue.
func (c *Core) patience() uint64 {
	if c.leading {
		return leaderWaitTicks
	}
	return followerWaitTicks
}

// updateLeaderWait ends a wait that is fulfilled, and begins the next one.
func (c *Core) updateLeaderWait() {
	if c.members.alone() {
		c.wait = wait{}
		return
	}
	reached, witnessReached, probing := c.hard.Commit, uint64(math.MaxUint64), false
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == c.replica || pr.Match >= c.last || !c.reachable(id) {
			return
		}
		probing = probing || pr.State != tracker.StateReplicate
		if IsWitness(id) {
			witnessReached = min(witnessReached, pr.Match)
		} else {
			reached = min(reached, pr.Match)
		}
	})
	if w := &c.wait; !w.pending || reached >= w.index && witnessReached >= w.witnessIndex {
		sent := c.last
		if c.hasWitnessBacklog() {
			sent = c.witnesses.sentIndex
		}
		pending := reached < c.last || witnessReached < sent
		*w = wait{pending: pending, since: c.now, index: c.last, witnessIndex: sent}
	}
	c.wait.probing = probing
}

// heardLeader ends the wait of a follower. The next one begins if entries are still uncommitted.
func (c *Core) heardLeader() {
	c.silence = 0
	if !c.leading {
		c.wait = wait{}
	}
}

// becomeOverdue gives raft the ticks that it has missed during the wait, so that CheckQuorum and the election
// timeout come no later than in a group that always gets ticks.
func (c *Core) becomeOverdue() {
	w := &c.wait
	missed := max(0, int(c.patience())-w.ticks)
	w.overdue, w.ticks = true, w.ticks+missed
	if c.leading {
		c.isr.catchUp(c.hard.Commit, c.now)
	} else {
		c.askLeader()
	}
	if !c.awake {
		c.sampleDataFollowers()
	}
	if c.neverLeads() {
		c.silence = min(c.silence+missed, electionTicks-1)
		return
	}
	for range missed {
		c.node.Tick()
	}
	c.dirty = true
	c.drainReady()
	c.dropRepeatedHeartbeats()
}

// dropRepeatedHeartbeats leaves one heartbeat for each follower in the effects.
func (c *Core) dropRepeatedHeartbeats() {
	if c.out == nil {
		return
	}
	var served []uint64
	c.out.Send = slices.DeleteFunc(c.out.Send, func(m *raftpb.Message) bool {
		if m.GetType() != raftpb.MsgHeartbeat {
			return false
		}
		repeated := slices.Contains(served, m.GetTo())
		served = append(served, m.GetTo())
		return repeated
	})
}

// tickWait counts a tick. An overdue follower asks its leader again now and then, since a learner has no
// election timeout.
func (c *Core) tickWait() {
	w := &c.wait
	if w.ticks++; w.overdue && !c.leading && w.ticks%followerWaitTicks == 0 {
		c.askLeader()
	}
}

// askLeader wakes the leader, whose last Commit may have been lost.
func (c *Core) askLeader() {
	if c.leader != raft.None && c.reachable(c.leader) {
		c.wakeLeader(c.leader)
	}
}

// hasIdleWork reports whether work is left that the next turn would do if the group stayed busy.
func (c *Core) hasIdleWork() bool {
	if c.members.alone() {
		return c.applies.len() > 0 && c.applies.last().isSilent
	}
	return c.leading && (c.ages.old < c.handed || c.ages.excess || c.hasWitnessBacklog())
}

// doIdleWork lets all applied entries become old, and sends witnesses theirs.
func (c *Core) doIdleWork() {
	c.activeAt = c.now
	c.ageAll()
	if c.witnesses != nil {
		c.witnesses.due = true
		c.flushWitnesses()
	}
}

// wake gives the core ticks until quiesceTicks have passed without another call.
func (c *Core) wake() { c.idleTicks = 0 }

// wakes reports whether m shows anything but healthy replication. Heartbeats and their responses do not, or
// they would keep each other going. A replica that does not lead stays quiescent on an acknowledgement; see
// wakeLeader.
func (c *Core) wakes(m *raftpb.Message) bool {
	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		return false
	case raftpb.MsgApp:
		return c.abstention != nil
	case raftpb.MsgAppResp:
		return c.leading && !isPlainAcknowledgement(m)
	}
	return true
}

// quiescent reports whether the core can do without ticks. A quiescent follower cannot time out on a dead
// leader; it relies on NodeChanged and ReplicaLost.
//
// In two cases neither event comes, so the follower stays awake for raft's election timeout. Its leader may
// no longer be a voter: it was elected with its own removal in its log, and steps down once that is
// committed. Or the follower has read a last message of its leader after the link went down.
//
// A leader stays awake until a membership change is done, unless the change waits for an unreachable replica.
func (c *Core) quiescent() bool {
	switch {
	case c.blocked.len() > 0, c.abstention != nil && c.leader == raft.None: // It has to notice that it stalls.
		return false
	case c.leader != raft.None && c.members.votes(c.replica) &&
		(!c.members.votes(c.leader) || c.unreachable(c.leader)):
		return false
	case c.members.alone():
		return !c.leading || !c.wants() // Otherwise members are about to be added.
	case c.leader == raft.None && !c.isWitness(), c.idleTicks < quiesceTicks, c.wait.overdue:
		return false
	case !c.leading:
		return !c.snapshotTransfer.running && (c.election.transfer == nil || c.neverLeads())
	case c.wait.probing, c.awaitsResponse(), c.healthierReplica() != 0:
		return false
	case c.wants() && !slices.ContainsFunc(c.want.Voters, c.unreachable):
		// A learner that is back may have missed the heartbeat, and would never wake the leader.
		return false
	}
	return !c.transferring() && !c.election.shuttingDown && !c.members.joint() && c.members.quorum(c.reachable)
}
