package group

import (
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// This file lists all that this package says with Raft's messages beyond what etcd raft does, and encodes it.
// Peers of other releases rely on these meanings, so they are part of the peer protocol.
//
//	message            field            meaning                                          reason in
//	MsgApp             Vote             the leader's entries up to this index are old    tail_trim.go
//	  to a witness     Entries          have no data, except for membership changes      witness.go
//	MsgAppResp         Vote             flagTakesCommits                                 commits.go
//	                                    flagNoReaders                                    commits.go
//	                                    flagWakesLeader                                  quiescence.go
//	MsgHeartbeat       Commit           is also a sample for the age of entries          tail_trim.go
//	                                    beyond its log: an abstainer enters a new term   abstention.go
//	MsgHeartbeatResp   Vote             flagAwaitsAppend                                 below
//	MsgProp            those of MsgApp  an offer of entries to a candidate, without a    holes.go
//	                                    Term. Package link sends it like an append
//	MsgPreVote and     Entries          the sender abstains, and this is its floor       abstention.go
//	its response
//	MsgPreVote from a                   no campaign: asks the leader for a heartbeat     witness.go
//	witness, or from an unreadable replica
//	MsgPreVote to the                   is answered with a heartbeat, not with a vote    election.go
//	leader
//	MsgPreVote to a                     no campaign: asks for the commit index           membership_election.go
//	witness learner
//	MsgPreVoteResp     not Reject       the sender's log is no newer than the receiver's abstention.go
//	                   Reject           an abstainer rejects without asking raft         abstention.go
//	                                    from a witness: stalled replicas are needed      health.go
//	vote requests      From             the leader itself: its lease ends                election.go
//	vote responses     Commit, LogTerm  the last committed entry; see carriesCommit      membership_election.go
//	MsgSnap            Snapshot         has no data: the follower is to fetch a state.   snapshot_transfer.go
//	                                    For a witness the metadata is the whole state
//	MsgSnapStatus      Reject           local in raft; here a follower's fetch failed    snapshot_transfer.go
//	any                From, To         witnessBit marks a witness                       witness.go
//	                   From             a replica that was offline is back               offline_replicas.go
//
// Raft has no call for some things, so a replica also gives its own raft messages that nobody has sent:
//
//	message            as if from       makes raft                                       made by
//	MsgHeartbeat       the leader       take the index of a Commit                       followCommit
//	MsgHeartbeat       the leader       follow the sender of a MsgSnap                   stepSnapshot
//	MsgHeartbeat       a voter          take the commit index of a vote response         learnCommitted
//	MsgForgetLeader    itself           enter a higher term                              enterTerm
//	MsgApp             itself           append offered entries, or those of a skip       extend
//	MsgSnap            the leader       restore the state that was fetched               Installed
//	MsgProp            itself           append empty entries, which get their data later submit
//
// In the WAL, the vote abstainedVote and the entry types of remnant.go have private meanings too.

// msgOffer is free because proposals are never forwarded.
const msgOffer = raftpb.MsgProp

// fromPeer reports whether a peer may send messages of type t. Proposals and leadership transfer requests are
// local calls and are not forwarded.
func fromPeer(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp,
		raftpb.MsgHeartbeatResp, raftpb.MsgSnapStatus, msgOffer:
		return true
	}
	return fromLeader(t)
}

func fromLeader(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap, raftpb.MsgTimeoutNow:
		return true
	}
	return false
}

// isTransfer reports whether a request for votes comes from a replica that was asked to take over.
func isTransfer(m *raftpb.Message) bool { return len(m.GetContext()) > 0 }

func newMessage(kind raftpb.MessageType, from, to, term uint64) *raftpb.Message {
	return &raftpb.Message{Type: &kind, From: &from, To: &to, Term: &term}
}

// Flags in the Vote field of a response, which raft does not use.
const (
	// flagTakesCommits says that the sender needs no heartbeats while it is healthy. Every acknowledgement has
	// it, since a leader of release 0.5.0 expects it.
	flagTakesCommits = 1 << iota
	// flagWakesLeader marks the message of wakeLeader, which acknowledges nothing new.
	flagWakesLeader
	// flagAwaitsAppend marks the response to a heartbeat of a follower that has had no append from its leader
	// since it started. A late acknowledgement of its previous process may have ended the leader's probe.
	flagAwaitsAppend
	// flagNoReaders marks the acknowledgements of a follower whose next commit nobody waits for.
	flagNoReaders
)

// All acknowledgements share these values, which never change. setFlags would allocate.
var (
	withoutReaders = new(uint64(flagTakesCommits | flagNoReaders))
	withReaders    = new(uint64(flagTakesCommits))
)

// acknowledgementFlags returns the Vote field of a follower's MsgAppResp.
func (k *commitNotifier) acknowledgementFlags() *uint64 {
	if k.hasReaders != nil && k.hasReaders() {
		return withReaders
	}
	return withoutReaders
}

func setFlags(response *raftpb.Message, flags uint64) { response.Vote = &flags }

func flagsOf(response *raftpb.Message) uint64 { return response.GetVote() }

// isPlainAcknowledgement reports whether m is what a healthy follower sends.
func isPlainAcknowledgement(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgAppResp && !m.GetReject() &&
		flagsOf(m)&flagWakesLeader == 0
}

// attachAge tells the receiver of a MsgApp which entries are old, and ageOf reads that.
func (r *retention) attachAge(m *raftpb.Message) {
	if r.sent == nil || *r.sent != r.old {
		r.sent = new(r.old)
	}
	m.Vote = r.sent
}

func ageOf(m *raftpb.Message) uint64 { return m.GetVote() }

// The entry that carries a floor has the floor's term and index. The length of its data says the rest.
const (
	openEndedBytes = 1 // The log may have been longer still.
	skippedBytes   = 2 // The log ends with a skip.
)

func attachFloor(m *raftpb.Message, r *remnant) {
	length := 0
	if r.flags&flagOpenEnded != 0 {
		length = openEndedBytes
	} else if r.flags&flagSkipped != 0 {
		length = skippedBytes
	}
	floor := wal.Entry{Term: r.floor.term, Index: r.floor.index, Data: make([]byte, length)}
	m.Entries = []*raftpb.Entry{raftEntry(floor)}
}

func hasFloor(m *raftpb.Message) bool { return len(m.GetEntries()) > 0 }

// floorOf returns zero values if the sender does not abstain.
func floorOf(m *raftpb.Message) (floor logEnd, isOpenEnded, hasSkipped bool) {
	for _, e := range m.GetEntries() {
		floor, isOpenEnded, hasSkipped = endAt(e), len(e.Data) == openEndedBytes, len(e.Data) == skippedBytes
	}
	return floor, isOpenEnded, hasSkipped
}

// carriesCommit reports whether m is a vote response that carries the commit index: any rejection, and any
// PreVote response of a witness.
func carriesCommit(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgVoteResp && m.GetReject() ||
		m.GetType() == raftpb.MsgPreVoteResp && (m.GetReject() || IsWitness(m.GetFrom()))
}

// attachCommit adds the index and term of the last committed entry to a vote response. It adds nothing while
// appends are pending, because they may replace the entry at that index.
func (l *replicaLog) attachCommit(m *raftpb.Message) {
	if !carriesCommit(m) || l.appends.len() > 0 {
		return
	}
	index := l.hard.Commit
	if term, err := l.tail.Term(index); err == nil {
		m.Commit, m.LogTerm = &index, &term
	}
}

func committedIn(m *raftpb.Message) logEnd { return logEnd{m.GetLogTerm(), m.GetCommit()} }

// withoutData returns entries without their data, except for membership changes, which every voter has to
// know.
func withoutData(entries []*raftpb.Entry) []*raftpb.Entry {
	kept := make([]*raftpb.Entry, len(entries))
	for i, e := range entries {
		kept[i] = e
		if e.GetType() == raftpb.EntryNormal && len(e.GetData()) > 0 {
			kept[i] = &raftpb.Entry{Term: e.Term, Index: e.Index, Type: e.Type}
		}
	}
	return kept
}

// localHeartbeat returns the heartbeat of followCommit, with what its fields point to in one allocation.
func localHeartbeat(from, term, commit uint64) *raftpb.Message {
	beat := &struct {
		raftpb.Message
		kind               raftpb.MessageType
		from, term, commit uint64
	}{kind: raftpb.MsgHeartbeat, from: from, term: term, commit: commit}
	beat.Type, beat.From, beat.Term, beat.Commit = &beat.kind, &beat.from, &beat.term, &beat.commit
	beat.Context = noResponse
	return &beat.Message
}

// noResponse is the context of a heartbeat whose response is dropped. Heartbeats of peers have no context.
var noResponse = []byte{0}

func answersLocalHeartbeat(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgHeartbeatResp && len(m.GetContext()) > 0
}
