package group

import (
	"cmp"
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: no leader lacks a committed entry, unless that loss has been reported.
//
// Raft keeps it because a candidate needs the vote of some replica that has acknowledged the entry, and that
// replica compares their logs. A salvaged replica may have forgotten the entry, and its votes. For example, A
// and B commit entry 30 while C has 10. B is salvaged and keeps 10 entries. If B voted, C would lead and give
// out 11 again, although A is intact.
//
// So a salvaged replica skips all terms in which it can have taken part, which deposes a leader that counts
// on its entries. Then it abstains until it has an entry of a new leader. Meanwhile it supports a candidate,
// or itself, only in two cases:
//
//   - The candidate's log is no older than its own can have been (the ceiling in remnant.go).
//   - No voter has or is known to have had a newer log, and the voters that do not know where their logs
//     ended are no quorum. Voters show that in their PreVotes, or an upper bound by granting one.
//
// holes.go puts such a log together. If there is none, the group has no leader, and recovery_salvage.go
// decides. tests/model/salvage.pml checks these rules.

const (
	// abstainedVote is stored as the vote of a replica that abstains. No replica has this id.
	abstainedVote = math.MaxUint64 - 8
	// forgottenTerms is more than the elections that the lost part of a WAL can plausibly hold. A leader that
	// has a later term nevertheless is deposed when it shows that it counts on a lost entry.
	forgottenTerms = 1 << 12
)

// MaxSalvages returns how often the replicas of a group can have been salvaged, one after the other, by the
// time of a term.
func MaxSalvages(term uint64) int { return int(term / forgottenTerms) }

// Salvaged returns the state with which a replica continues after its WAL was damaged. It returns false for
// the only member of a group, whose lost entries nobody can send again.
func Salvaged(found wal.InspectedGroup) (state wal.State, replicated bool) {
	state, replicated = found.State, hasOtherMembers(found.State)
	if !replicated || !found.Uncertain && len(found.Holes) == 0 {
		return state, replicated
	}
	state, r := remnantOf(found)
	if state = r.storedWith(state); state.Checkpoint.Index == 0 {
		state.ConfState, state.Entries, state.Hard.Commit = nil, nil, 0
	}
	return state, true
}

// Joined is Salvaged for a replica whose log shows no other member, although others are known to have joined.
// That proves a lost entry, so it continues alone only once an operator has given that entry up.
func Joined(found wal.InspectedGroup) wal.State {
	state, r := remnantOf(found)
	r.floor.index = max(r.floor.index, endOf(state).index+1)
	return r.storedWith(state)
}

// Forgotten returns the state of an initial voter that has lost all of its log, and remembers a term.
func Forgotten(group wal.GroupID, voters []uint64, term uint64) (wal.State, error) {
	first, err := bootstrap(group, voters)
	if err != nil {
		return wal.State{}, err
	}
	first.Hard = abstaining(term, bootstrapIndex)
	return bootstrapped(first), nil
}

// hasOtherMembers is also true if the membership is lost.
func hasOtherMembers(s wal.State) bool {
	if _, r := splitRemnant(s); r != nil {
		return true
	}
	conf, err := latestConf(s)
	// Without the checkpoint's membership, an entry that adds a voter would show that one as the only one.
	return err != nil || len(s.Checkpoint.ConfState) == 0 || len(conf.GetVoters()) != 1 || isChanging(conf)
}

// latestConf returns the membership after all entries of a state.
func latestConf(s wal.State) (*raftpb.ConfState, error) {
	conf := new(raftpb.ConfState)
	err := proto.Unmarshal(s.Checkpoint.ConfState, conf)
	for _, e := range s.Entries {
		if kind := raftpb.EntryType(e.Type); err == nil && kind != raftpb.EntryNormal && e.Type < typeHole {
			conf, err = confAfter(conf, &raftpb.Entry{Index: new(e.Index), Type: kind.Enum(), Data: e.Data})
		}
	}
	return conf, err
}

// isChanging reports whether the next entry may give a group other voters.
func isChanging(conf *raftpb.ConfState) bool {
	return len(conf.GetVotersOutgoing())+len(conf.GetLearners()) > 0
}

// abstaining returns the hard state of a replica that remembers nothing after a term.
func abstaining(term, commit uint64) *wal.HardState {
	return &wal.HardState{Term: term + forgottenTerms, Vote: abstainedVote, Commit: commit}
}

// abstention decides whom a salvaged replica supports, and when it gives up waiting for lost entries. It is
// active from the start of such a replica until that has an entry of a new leader, and never again.
type abstention struct {
	raft    *raftNode
	log     *replicaLog
	members *members
	out     *outbox

	skip       Skip // see CoreConfig for these three
	reportSkip ReportSkip
	defersLoss bool

	active    bool
	isLacking bool                // the result of lacksEntries at the last tick
	extending bool                // the entries that raft appends come from no leader
	skipped   bool                // until the actor has logged it
	shown     map[uint64]shownLog // by voter
	machine   []byte              // of the checkpoint before the tail, which is not trimmed beside a remnant
	stalled   int                 // ticks without a leader since a log has grown
}

// shownLog is what a voter has shown. term is that of its last own PreVote.
type shownLog struct {
	known      bool
	end, floor logEnd
	term       uint64
	openEnded  bool
	hasSkipped bool
}

// resume continues the abstention that the durable state shows.
func (a *abstention) resume(state wal.State) {
	if a.log.hard.Vote == abstainedVote && a.log.lastTerm < a.log.hard.Term {
		_, r := splitRemnant(state)
		if r == nil && a.log.last == bootstrapIndex {
			r = forgotten(a.log.end())
		}
		a.active, a.shown, a.machine, a.log.remnant = true, map[uint64]shownLog{}, state.Checkpoint.Machine, r
	}
}

// skipTermsAfter makes a replica that abstains leave out the terms after the first one of its group. The
// salvage has counted from the last term in the WAL, which is 0 if all of the group's records are lost.
func (c *Core) skipTermsAfter(first uint64) {
	if c.abstention.active && c.raft.term < first+forgottenTerms {
		c.enterTerm(first + forgottenTerms)
	}
}

// store marks an update while the abstention lasts.
func (a *abstention) store(u *wal.Update) {
	if !a.active {
		return
	}
	if a.log.lastTerm == a.log.hard.Term {
		a.active, a.shown, a.machine, a.log.remnant = false, nil, nil, nil
		return
	}
	if u.Hard != nil {
		u.Hard.Vote = abstainedVote
	}
	switch r := a.log.remnant; {
	case r == nil || len(u.Entries) == 0 && u.Checkpoint == nil:
	case a.extending:
		r.detached = slices.DeleteFunc(r.detached, func(e detachedEntry) bool { return e.Index <= a.log.last })
		u.Entries = r.appendTo(u.Entries, a.log.end())
	default:
		a.log.remnant = nil
	}
}

// showFloor adds the floor to the PreVotes and their responses of this turn.
func (a *abstention) showFloor() {
	if !a.active || a.out.next == nil {
		return
	}
	for _, m := range a.out.next.Send {
		if m.GetType() == raftpb.MsgPreVote || m.GetType() == raftpb.MsgPreVoteResp {
			attachFloor(m, a.shownRemnant())
		}
	}
}

// shownRemnant returns what an abstaining replica knows about its former log.
func (a *abstention) shownRemnant() *remnant { return cmp.Or(a.log.remnant, forgotten(logEnd{})) }

// note records what the sender of m has shown.
func (a *abstention) note(m *raftpb.Message, end logEnd, term uint64) {
	log, before := shownLog{known: true, end: end, term: term}, a.shown[m.GetFrom()]
	log.floor, log.openEnded, log.hasSkipped = floorOf(m)
	if m.GetType() == raftpb.MsgVote && !hasFloor(m) && before.end == end {
		log.hasSkipped = before.hasSkipped // Only its PreVote has shown that.
	}
	if term != before.term || end.newerThan(before.end) && end.newerThan(a.log.end()) {
		a.stalled, a.isLacking = 0, false
	}
	a.shown[m.GetFrom()] = log
}

// abstainsFrom reports whether m is dropped because it would make this replica vote, or commit what it lacks.
func (c *Core) abstainsFrom(m *raftpb.Message) bool {
	if c.abstention.active {
		c.drainReady() // A message of this turn may have ended the abstention.
	}
	if !c.abstention.active {
		return false
	}
	if m.GetType() == raftpb.MsgHeartbeat && m.GetTerm() >= c.raft.term && m.GetCommit() > c.log.last {
		c.enterTerm(m.GetTerm() + 1) // The leader counts on entries that are lost.
		return true
	}
	return c.abstention.drops(m)
}

// drops notes what m shows of its sender's log, and reports whether m could elect an incomplete log.
func (a *abstention) drops(m *raftpb.Message) bool {
	switch end := endIn(m); m.GetType() {
	case raftpb.MsgPreVote, raftpb.MsgVote:
		a.note(m, end, m.GetTerm()-1)
		if m.GetType() == raftpb.MsgPreVote && m.GetTerm() == a.raft.term { // The candidate has to learn this term.
			rejection := newMessage(raftpb.MsgPreVoteResp, a.raft.replica, m.GetFrom(), a.raft.term)
			rejection.Reject = new(true)
			a.out.send(rejection)
			return true
		}
		return m.GetTerm() >= a.raft.term && !a.supports(end)
	case raftpb.MsgPreVoteResp:
		if !m.GetReject() {
			a.note(m, a.log.end(), a.shown[m.GetFrom()].term) // at most
		}
		return !m.GetReject() && !a.mayLead()
	}
	return m.GetType() == raftpb.MsgTimeoutNow
}

// dropsOwnVote reports whether the only voter, which needs no other vote, drops its response to itself.
func (a *abstention) dropsOwnVote(m *raftpb.Message) bool {
	return a.log.remnant != nil && m.GetType() == raftpb.MsgPreVoteResp &&
		a.members.quorum(func(id uint64) bool { return id == a.raft.replica }) && !a.mayLead()
}

func (a *abstention) mayLead() bool { return a.supports(a.log.end()) }

// supports reports whether a log with an end has all that this replica may have helped to commit.
func (a *abstention) supports(end logEnd) bool {
	r := a.log.remnant
	return r != nil && !r.ceiling.newerThan(end) || planted.VoteAfterSalvage ||
		a.isNewestLog(end) && !a.mayHaveLostMember() && (!a.isInOpenEndedQuorum() || a.endsWithSkip(end))
}

// mayHaveLostMember reports whether the lost end of the log may have added an assigned replica, which has
// then shown nothing. PlanRecovery asks that one too.
func (a *abstention) mayHaveLostMember() bool {
	if r := a.log.remnant; !a.defersLoss || r == nil || !r.exceeds(a.log.end()) {
		return false
	}
	all, latest := a.memberships()
	known := slices.Concat(latest.Voters, latest.Learners)
	isUnknown := func(id uint64) bool { return !slices.Contains(known, id) }
	return all == nil || slices.ContainsFunc(a.members.want.Voters, isUnknown)
}

// endsWithSkip reports whether a voter has shown a log that skips, in one of the terms that this replica has
// just left out. A replica that is behind the checkpoint of that voter can take no offer from it.
func (a *abstention) endsWithSkip(end logEnd) bool {
	const recentTerms = 64
	return end.term+recentTerms >= a.raft.term && slices.ContainsFunc(a.members.Voters, func(id uint64) bool {
		return a.shown[id].hasSkipped && a.shown[id].end == end
	})
}

// isInOpenEndedQuorum reports whether this replica belongs to a quorum that may have committed entries, and
// lost them without a trace.
func (a *abstention) isInOpenEndedQuorum() bool {
	r := a.log.remnant
	if r == nil || r.flags&flagOpenEnded == 0 {
		return false
	}
	all, latest := a.memberships()
	// The lost entries may have promoted the learners, which show nothing.
	promoted := Membership{Voters: slices.Concat(latest.Voters, latest.conf().GetLearners())}
	return all == nil || hasQuorumOf(append(all, promoted), func(id uint64) bool {
		shown := a.shown[id]
		return id == a.raft.replica || shown.openEnded || !shown.known && slices.Contains(latest.Learners, id)
	})
}

// isNewestLog reports whether all other voters have shown their logs, and no log has gone beyond end.
func (a *abstention) isNewestLog(end logEnd) bool {
	if r := a.log.remnant; r != nil && r.floor.newerThan(end) {
		return false
	}
	return a.allVotersShow(func(_ uint64, log shownLog) bool {
		return log.known && !log.end.newerThan(end) && !log.floor.newerThan(end)
	})
}

// allVotersShow reports whether a condition holds for the other voters, including future ones.
func (a *abstention) allVotersShow(holds func(id uint64, log shownLog) bool) bool {
	all, latest := a.memberships()
	voters := union(a.members.allVoters(), latest.allVoters())
	return all != nil && !slices.ContainsFunc(voters, func(id uint64) bool {
		return id != a.raft.replica && !holds(id, a.shown[id])
	})
}

// memberships returns ReplicaState.Memberships and the last of them, or nil if they are unknown.
func (a *abstention) memberships() (all []Membership, latest Membership) {
	all, err := a.log.memberships(a.members.Membership)
	if err != nil || all == nil {
		return nil, Membership{}
	}
	return all, all[len(all)-1]
}
