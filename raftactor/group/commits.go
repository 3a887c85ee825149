package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// Commit says that the leader of Term has committed its log up to Index. It needs no response, and may be
// lost, repeated, late or early; see followCommit.
type Commit struct {
	Term, Index uint64
	Old         uint64 // the leader's entries up to this index are old; see retention
}

// commitNotifier tells the followers of a new commit index. Raft sends each of them an empty MsgApp, which
// the follower acknowledges: half of all messages of a group. A follower that keeps up gets a Commit instead.
//
//	an empty MsgApp is                 if
//	dropped                            entries for the follower come later in the turn; they carry the index
//	sent, and probes the follower      the follower is not in takers, or leadership or membership is changing
//	replaced by a Commit               otherwise
//
// After maxCommitTurns, the Clock holds the newest Commit back until the next tick, and sends those of all
// groups in one message. The next entries often arrive sooner. Only readers of a follower notice the delay,
// so the count begins again with each tick while there are any, and otherwise when the group has been idle.
type commitNotifier struct {
	raft      *raftNode
	log       *replicaLog
	members   *members
	retention *retention
	out       *outbox

	prompt bool              // never hold a Commit back
	turns  int               // that have sent a Commit
	sentAt uint64            // the time of the last of them
	isRead bool              // A follower has had readers since turns was 0.
	kept   []*raftpb.Message // the empty MsgApps of this turn
	// takers are the followers whose last message was a plain acknowledgement, and to which no
	// message is known to be lost since. The slice is replaced, never changed.
	takers []uint64

	newest     Commit      // on a follower: the newest that has arrived
	hasReaders func() bool // see CoreConfig
}

// maxCommitTurns is how many turns send a Commit without delay. A single admin request, or the start of a
// node, causes far fewer.
const maxCommitTurns = 10

// keeps reports whether a MsgApp is empty, and is kept until the end of the turn. Any MsgApp replaces the one
// that is kept for its follower.
func (k *commitNotifier) keeps(m *raftpb.Message) bool {
	k.kept = slices.DeleteFunc(k.kept, func(old *raftpb.Message) bool { return old.GetTo() == m.GetTo() })
	if len(m.GetEntries()) > 0 || m.GetIndex() < k.log.last { // The second probes the follower's log.
		return false
	}
	k.kept = append(k.kept, m)
	return true
}

// noteResponse keeps takers up to date. Raft answers the response to a heartbeat with an empty MsgApp if
// entries are unacknowledged. That one has to be sent, because its rejection reveals lost entries.
func (k *commitNotifier) noteResponse(m *raftpb.Message) {
	switch kind := m.GetType(); {
	case isPlainAcknowledgement(m):
		k.isRead = k.isRead || flagsOf(m)&flagNoReaders == 0
		if !slices.Contains(k.takers, m.GetFrom()) {
			k.takers = append(slices.Clip(k.takers), m.GetFrom())
		}
	case kind == raftpb.MsgAppResp, kind == raftpb.MsgHeartbeatResp:
		k.dropTaker(m.GetFrom())
	}
}

// dropTaker has empty appends sent to a follower until it acknowledges one.
func (k *commitNotifier) dropTaker(replica uint64) {
	if at := slices.Index(k.takers, replica); at >= 0 {
		k.takers = slices.Concat(k.takers[:at], k.takers[at+1:])
	}
}

// probe makes a leader find out how much of its log a follower has.
func (k *commitNotifier) probe(replica uint64) {
	k.raft.ReportUnreachable(replica)
	k.dropTaker(replica)
}

// sendHeartbeat tells one replica who the leader is; raft has no call for that. The replica may have
// restarted unnoticed and lost its commit index. It is therefore reported as unreachable, which makes raft
// send it an append even though its log is complete.
func (k *commitNotifier) sendHeartbeat(replica uint64) {
	k.raft.dirty = true
	k.probe(replica)
	m := newMessage(raftpb.MsgHeartbeat, k.raft.replica, replica, k.raft.term)
	m.Commit = new(min(k.raft.progressOf(replica).Match, k.log.hard.Commit))
	k.out.send(m)
}

// flush sends or replaces the empty appends at the end of a turn. isSteady is false while leadership or
// membership is changing.
func (k *commitNotifier) flush(now uint64, isSteady bool) {
	if len(k.kept) == 0 {
		return
	}
	out := k.out.effects()
	replaced := slices.DeleteFunc(k.kept, func(m *raftpb.Message) bool {
		probes := !isSteady || !slices.Contains(k.takers, m.GetTo())
		if probes {
			out.Send = append(out.Send, m)
		}
		return probes
	})
	if len(replaced) > 0 {
		if now > k.sentAt && k.isRead || now >= k.sentAt+idleWorkTicks {
			k.turns, k.isRead = 0, false
		}
		k.turns, k.sentAt = k.turns+1, now
		out.Commit, out.CommitTo = k.commit(), k.takers // A held Commit replaces the one before, so all get it.
		out.HoldCommit = !k.prompt && k.turns > maxCommitTurns
		if !out.HoldCommit && len(replaced) < len(k.takers) {
			out.CommitTo = make([]uint64, len(replaced))
			for i, m := range replaced {
				out.CommitTo[i] = m.GetTo()
			}
		}
	}
	k.kept = emptied(replaced)
}

func (k *commitNotifier) commit() Commit {
	return Commit{Term: k.raft.term, Index: k.log.hard.Commit, Old: k.retention.old}
}

// tellAll sends a Commit to all reachable members, so that their entries age.
func (k *commitNotifier) tellAll() {
	out := k.out.effects()
	out.Commit, out.HoldCommit = k.commit(), false
	out.CommitTo = slices.DeleteFunc(k.members.all(), func(id uint64) bool {
		return id == k.raft.replica || !k.members.reachable(id)
	})
}

// StepCommit processes a Commit from a peer.
func (c *Core) StepCommit(m Commit) {
	if k := &c.commitNotifier; m.Term > k.newest.Term || m.Term == k.newest.Term && m.Index > k.newest.Index {
		k.newest = m
	}
	if m.Term >= c.raft.term {
		c.retention.ageTo(m.Old)
	}
}

// followCommit advances a follower's commit index as far as the newest Commit and its own log allow.
//
// A Commit and the appends take different streams, so either may arrive first, and this log may still end
// with entries of a deposed leader. But if its last entry is of the Commit's term, that leader has made it,
// and the two logs are identical up to it (Raft paper, section 5.3). The rest of the Commit waits for its
// entries.
//
// Raft takes the index from a heartbeat, which would also make it follow the sender. So a replica that has
// given up on its leader ignores a Commit.
func (c *Core) followCommit() {
	m := c.commitNotifier.newest
	index := min(m.Index, c.log.last)
	if index <= c.log.hard.Commit || m.Term != c.raft.term || m.Term != c.log.lastTerm || c.raft.leading ||
		!c.raft.hasLeader() {
		return
	}
	c.raft.step(localHeartbeat(c.raft.leader, c.raft.term, index))
	c.drainReady()
	c.quiescence.heardLeader()
}
