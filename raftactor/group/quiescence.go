package group

import (
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// quiescence decides when a replica gets ticks. The package comment has the rules.
//
// Invariant: a replica that expects something of a peer is awake, or has a wait that will become overdue.
type quiescence struct {
	raft    *raftNode
	log     *replicaLog
	members *members
	out     *outbox

	wait      wait
	awake     bool
	idleTicks int // ticks since the last call of wake
	silence   int // ticks since a witness has heard from its leader
}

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
	c.now = now
	if !c.raft.leading {
		return
	}
	c.retention.maybeAge(c.now)
	if c.witnesses.active {
		c.witnesses.due = true
		c.isr.update(c.now) // No event announces that a follower's node is shutting down.
	}
}

// Due returns the time at which the core needs its next turn, or 0 if it needs none. While the core is Awake,
// the turn has to call Tick.
func (c *Core) Due() uint64 {
	switch {
	case c.quiescence.awake:
		return c.now + 1
	case c.quiescence.wait.pending:
		return c.quiescence.wait.since + c.quiescence.patience()
	case c.hasIdleWork():
		return c.retention.activeAt + idleWorkTicks
	}
	return 0
}

// Awake reports whether the core needs every tick.
func (c *Core) Awake() bool { return c.quiescence.awake }

// checkTime runs at the end of a turn. It does what is due, and works out whether the core needs ticks.
func (c *Core) checkTime() {
	if c.quiescence.updateWait(c.now, c.witnesses.lastSent()) {
		c.becomeOverdue()
	}
	if c.now >= c.retention.activeAt+idleWorkTicks && c.hasIdleWork() {
		if c.retention.ageAll(c.now) {
			c.commitNotifier.tellAll()
		}
		c.witnesses.due = true
		c.witnesses.flush()
	}
	c.quiescence.awake = !c.quiescent()
}

// updateWait begins and ends waits, and reports whether one has become overdue. witnessSent is the last entry
// that witnesses are expected to have.
func (q *quiescence) updateWait(now, witnessSent uint64) (becomesOverdue bool) {
	if q.raft.leading {
		q.updateLeaderWait(now, witnessSent)
	} else if pending := q.raft.hasLeader() && q.log.hard.Commit < q.log.last; pending != q.wait.pending {
		q.wait = wait{pending: pending, since: now}
	}
	return q.wait.pending && !q.wait.overdue && now >= q.wait.since+q.patience()
}

// patience returns after how many ticks a wait is overdue.
func (q *quiescence) patience() uint64 {
	if q.raft.leading {
		return leaderWaitTicks
	}
	return followerWaitTicks
}

// updateLeaderWait ends a wait that is fulfilled, and begins the next one.
func (q *quiescence) updateLeaderWait(now, witnessSent uint64) {
	if q.members.alone() {
		q.wait = wait{}
		return
	}
	reached, witnessReached, probing := q.log.hard.Commit, uint64(math.MaxUint64), false
	q.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == q.raft.replica || pr.Match >= q.log.last || !q.members.reachable(id) {
			return
		}
		probing = probing || pr.State != tracker.StateReplicate
		if IsWitness(id) {
			witnessReached = min(witnessReached, pr.Match)
		} else {
			reached = min(reached, pr.Match)
		}
	})
	if w := &q.wait; !w.pending || reached >= w.index && witnessReached >= w.witnessIndex {
		pending := reached < q.log.last || witnessReached < witnessSent
		*w = wait{pending: pending, since: now, index: q.log.last, witnessIndex: witnessSent}
	}
	q.wait.probing = probing
}

// heardLeader ends the wait of a follower. The next one begins if entries are still uncommitted.
func (q *quiescence) heardLeader() {
	q.silence = 0
	if !q.raft.leading {
		q.wait = wait{}
	}
}

// becomeOverdue gives raft the ticks that it has missed during the wait, so that CheckQuorum and the election
// timeout come no later than in a group that always gets ticks.
func (c *Core) becomeOverdue() {
	w := &c.quiescence.wait
	missed := max(0, int(c.quiescence.patience())-w.ticks)
	w.overdue, w.ticks = true, w.ticks+missed
	if c.raft.leading {
		c.isr.catchUp(c.now)
	} else {
		c.quiescence.askLeader()
	}
	if !c.quiescence.awake {
		c.witnesses.sampleDataFollowers()
	}
	if c.raft.neverLeads() {
		c.quiescence.silence = min(c.quiescence.silence+missed, electionTicks-1)
		return
	}
	for range missed {
		c.raft.Tick()
	}
	c.raft.dirty = true
	c.drainReady()
	c.out.dropRepeatedHeartbeats()
}

// tick counts a tick. An overdue follower asks its leader again now and then, since a learner has no
// election timeout.
func (q *quiescence) tick() {
	q.idleTicks++
	w := &q.wait
	if w.ticks++; w.overdue && !q.raft.leading && w.ticks%followerWaitTicks == 0 {
		q.askLeader()
	}
}

// askLeader wakes the leader, if one is reachable. Its last Commit may have been lost, for instance.
func (q *quiescence) askLeader() {
	if q.raft.hasLeader() && q.members.reachable(q.raft.leader) {
		q.wakeLeader(q.raft.leader)
	}
}

// wakeLeader wakes a replica that may be the leader, by repeating an old acknowledgement. If that carries a
// newer term, the leader steps down. A follower stays quiescent, because it would otherwise time out on its
// quiescent leader.
func (q *quiescence) wakeLeader(replica uint64) {
	m := newMessage(raftpb.MsgAppResp, q.raft.replica, replica, q.raft.BasicStatus().GetTerm())
	m.Index = new(min(q.log.applied, q.log.tail.Last()))
	setFlags(m, flagTakesCommits|flagWakesLeader)
	q.out.send(m)
}

// hasIdleWork reports whether work is left that the next turn would do if the group stayed busy.
func (c *Core) hasIdleWork() bool {
	if c.members.alone() {
		return c.log.applies.len() > 0 && c.log.applies.last().isSilent
	}
	return c.raft.leading && (c.retention.old < c.log.handed || c.retention.excess || c.witnesses.hasBacklog())
}

// wake gives the core ticks until quiesceTicks have passed without another call.
func (q *quiescence) wake() { q.idleTicks = 0 }

// wakes reports whether m shows anything but healthy replication. Heartbeats and their responses do not, or
// they would keep each other going. A replica that does not lead stays quiescent on an acknowledgement; see
// wakeLeader.
func (q *quiescence) wakes(m *raftpb.Message, abstains bool) bool {
	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		return false
	case raftpb.MsgApp:
		return abstains
	case raftpb.MsgAppResp:
		return q.raft.leading && !isPlainAcknowledgement(m)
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
	case c.proposals.blocked.len() > 0,
		c.abstention.active && !c.raft.hasLeader(): // It has to notice that it stalls.
		return false
	case c.raft.hasLeader() && c.members.votes(c.replica) &&
		(!c.members.votes(c.raft.leader) || c.members.unreachable(c.raft.leader)):
		return false
	case c.members.alone():
		return !c.raft.leading || !c.reconfiguration.wants() // Otherwise members are about to be added.
	case !c.raft.hasLeader() && !c.raft.isWitness(),
		c.quiescence.idleTicks < quiesceTicks, c.quiescence.wait.overdue:
		return false
	case !c.raft.leading:
		return !c.snapshotTransfer.running && (c.election.transfer == nil || c.raft.neverLeads())
	case c.quiescence.wait.probing, c.isr.awaitsResponse(), c.transfer.healthierReplica() != 0:
		return false
	case c.reconfiguration.wants() && !slices.ContainsFunc(c.members.want.Voters, c.members.unreachable):
		// A learner that is back may have missed the heartbeat, and would never wake the leader.
		return false
	}
	return !c.transfer.running() && !c.election.shuttingDown && !c.members.joint() && c.members.reachesQuorum()
}
