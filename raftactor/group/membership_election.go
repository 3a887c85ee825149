package group

import (
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// A membership change takes effect on a replica when the replica learns that it is committed, so replicas may
// campaign with different memberships. A removed replica may be the only one that knows of the commit. It may
// also have a longer log than the remaining replicas, which need its vote in the old membership:
//
//	2 (stays)                               3 (is removed)
//	proposes that 3 leaves                ─► has the change
//	loses power, and with it the change
//	has the change again                  ◄─ is elected, and commits the change with its first entry
//	does not learn of the commit             is no longer a voter, and never campaigns again
//	is elected, proposes its first entry  ─► has that entry
//	loses power, and with it the entry
//	campaigns in the old membership       ─► rejects the shorter log, forever
//
// Replicas that disagree on the membership may also split the votes forever, because campaignRank depends on
// the membership.
//
// So a vote rejection carries the commit index. A candidate that finds a membership change up to that index
// in its log continues with the new membership. At least one remaining replica has those entries. Granting
// the vote instead would be wrong: the old members may have committed entries that the candidate lacks.
//
// A witness may be the only replica that knows of its own promotion: the leader has lost its disk, and the
// remaining replica has the change in its log but no quorum without the witness. A witness never campaigns.
// So a leaderless voter also sends PreVotes to witnesses that it believes to be learners, and their responses
// always carry the commit index.

// askWitnesses sends a PreVote to each witness learner, which an entry not known to be committed may have
// promoted.
func (e *election) askWitnesses() {
	if e.log.last == e.log.hard.Commit || !e.members.votes(e.raft.replica) {
		return
	}
	for _, id := range e.members.Learners {
		if IsWitness(id) && e.members.reachable(id) {
			e.sendPreVote(id)
		}
	}
}

// sendPreVote sends a PreVote that is no part of a campaign.
func (e *election) sendPreVote(to uint64) {
	m := newMessage(raftpb.MsgPreVote, e.raft.replica, to, e.raft.term+1)
	m.Index, m.LogTerm = new(e.log.last), new(e.log.lastTerm)
	e.out.send(m)
}

// learnCommitted adopts the commit index in a vote response. Logs that share an entry are identical up to it
// (Raft paper, section 5.3), so any replica may report the commit. Raft accepts a commit index only from a
// leader, so the sender is briefly presented as one. That aborts a running campaign, and is therefore done
// only if it commits a membership change.
func (c *Core) learnCommitted(m *raftpb.Message) {
	if !carriesCommit(m) {
		return
	}
	c.drainReady()
	if !c.raft.hasLeader() && c.log.commitsChange(committedIn(m)) {
		c.raft.step(&raftpb.Message{
			Type: raftpb.MsgHeartbeat.Enum(), From: m.From, To: m.To, Term: new(c.raft.term), Commit: m.Commit,
		})
		c.raft.forgetLeader()
	}
}

// commitsChange reports whether the log has an entry, and committing it would commit a membership change.
func (l *replicaLog) commitsChange(entry logEnd) bool {
	if entry.index <= l.hard.Commit {
		return false
	}
	news, err := l.tail.Entries(l.hard.Commit+1, entry.index+1, math.MaxUint64)
	return err == nil && endAt(news[len(news)-1]) == entry &&
		slices.ContainsFunc(news, func(e *raftpb.Entry) bool { return e.GetType() != raftpb.EntryNormal })
}
