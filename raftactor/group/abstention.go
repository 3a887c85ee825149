package group

import (
	"cmp"
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/storage/wal"
)

// A salvaged replica may have forgotten votes, and entries that it has acknowledged. It skips all terms in
// which it can have taken part, which deposes a leader that counts on those entries. Then it abstains: it
// neither votes nor wins. So the next leader is elected by replicas that remember, and has every committed
// entry. The abstention ends with the first entry of that leader, which comes after all of those.
//
// The others may be no quorum, because there are only two voters or several were salvaged. So the replica
// supports a candidate, or itself, once it has seen that no voter has a newer log. Voters show the ends of
// their logs in their PreVotes, or an upper bound by granting one.

const (
	// abstainedVote is stored as the vote of a replica that abstains. No replica has this id.
	abstainedVote = math.MaxUint64 - 8
	// forgottenTerms is more than the elections that the lost part of a WAL can plausibly hold. If a leader has
	// a later term nevertheless, and counts on a lost entry, the replica fails with an applier.DataLossError.
	forgottenTerms = 1 << 12
)

// Salvaged returns the state with which a replica continues after its WAL was damaged. It returns false for
// the only member of a group, whose lost entries nobody can send again.
func Salvaged(found wal.InspectedGroup) (state wal.State, replicated bool) {
	state, replicated = found.State, hasOtherMembers(found.State)
	if !replicated || !found.Uncertain && len(found.Holes) == 0 {
		return state, replicated
	}
	state.Hard.Term = max(state.Hard.Term, state.Checkpoint.Term)
	for _, e := range state.Entries {
		state.Hard.Term = max(state.Hard.Term, e.Term)
	}
	state.Hard = *abstaining(state.Hard.Term, state.Checkpoint.Index)
	state.Entries = state.Entries[:found.Consistent-state.Checkpoint.Index]
	if state.Checkpoint.Index == 0 {
		state.ConfState, state.Entries = nil, nil
	}
	return state, true
}

// hasOtherMembers is also true if the membership is lost.
func hasOtherMembers(s wal.State) bool {
	conf := new(raftpb.ConfState)
	err := proto.Unmarshal(s.Checkpoint.ConfState, conf)
	for _, e := range s.Entries {
		if kind := raftpb.EntryType(e.Type); err == nil && kind != raftpb.EntryNormal {
			conf, err = confAfter(conf, &raftpb.Entry{Index: new(e.Index), Type: kind.Enum(), Data: e.Data})
		}
	}
	return err != nil || len(conf.GetVoters()) != 1 || len(conf.GetVotersOutgoing())+len(conf.GetLearners()) > 0
}

// abstaining returns the hard state of a replica that remembers nothing after a term.
func abstaining(term, commit uint64) *wal.HardState {
	return &wal.HardState{Term: term + forgottenTerms, Vote: abstainedVote, Commit: commit}
}

// logEnd is the term and the index of the last entry of a log.
type logEnd struct{ term, index uint64 }

func (e logEnd) newerThan(other logEnd) bool {
	return cmp.Or(cmp.Compare(e.term, other.term), cmp.Compare(e.index, other.index)) > 0
}

// abstention has the ends of the logs that the voters have shown. It is nil unless the replica abstains.
type abstention map[uint64]logEnd

// resumeAbstention continues the abstention that the durable state shows.
func (c *Core) resumeAbstention() {
	if c.hard.Vote == abstainedVote && c.election.lastTerm < c.hard.Term {
		c.abstention = abstention{}
	}
}

// storeAbstention marks an update while the abstention lasts.
func (c *Core) storeAbstention(u *wal.Update) {
	if c.election.lastTerm == c.hard.Term {
		c.abstention = nil
	} else if c.abstention != nil && u.Hard != nil {
		u.Hard.Vote = abstainedVote
	}
}

// abstainsFrom reports whether m is dropped because it would make this replica vote.
func (c *Core) abstainsFrom(m *raftpb.Message) bool {
	if c.abstention == nil {
		return false
	}
	c.drainReady() // A message of this turn may have ended the abstention.
	if c.abstention == nil {
		return false
	}
	own := logEnd{c.election.lastTerm, c.last}
	switch m.GetType() {
	case raftpb.MsgPreVote, raftpb.MsgVote:
		c.abstention[m.GetFrom()] = logEnd{m.GetLogTerm(), m.GetIndex()}
		return m.GetTerm() >= c.term && !c.isNewestLog(c.abstention[m.GetFrom()])
	case raftpb.MsgPreVoteResp:
		if !m.GetReject() {
			c.abstention[m.GetFrom()] = own // at most
		}
		return !m.GetReject() && !c.isNewestLog(own)
	}
	return m.GetType() == raftpb.MsgTimeoutNow
}

// isNewestLog reports whether all other voters have shown their logs, and none of these goes beyond end.
func (c *Core) isNewestLog(end logEnd) bool {
	state, err := c.ReplicaState()
	if err != nil || len(state.Memberships) == 0 {
		return false
	}
	latest := state.Memberships[len(state.Memberships)-1].members()
	return !slices.ContainsFunc(slices.Concat(c.members.allVoters(), latest.allVoters()), func(id uint64) bool {
		shown, known := c.abstention[id]
		return id != c.replica && (!known || shown.newerThan(end))
	})
}
