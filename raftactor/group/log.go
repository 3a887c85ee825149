package group

import (
	"cmp"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
	"github.com/chronik-go/chronik/storage/wal"
)

// replicaLog is the log of this replica on its way through the WAL and the applier, which both work
// asynchronously and answer in order.
//
// Invariant: applied <= handed <= last. The tail has exactly the durable entries that are not trimmed.
type replicaLog struct {
	group       wal.GroupID
	incarnation uint32 // see token
	tail        logtail.Tail
	remnant     *remnant // nil unless the replica is salvaged, and no leader has appended to its log since

	last, lastTerm       uint64        // of the last entry, which may not be durable yet
	handed               uint64        // the entries up to this index have been given to the applier
	applied, appliedTerm uint64        // of the last entry that is applied
	hard, written        wal.HardState // as raft has it, and as the WAL has been told
	sequence             uint64        // of the newest append
	appends              queue[pendingAppend]
	applies              queue[pendingApply]
}

// pendingAppend is a WAL append that is not durable yet. responses are the messages that raft receives or
// sends once this append and all earlier ones are durable.
type pendingAppend struct {
	token     uint64
	entries   []*raftpb.Entry
	installed *Installed // a snapshot that replaces all earlier entries, or nil
	responses []*raftpb.Message
}

// pendingApply is a range of entries that the applier has received and not confirmed.
type pendingApply struct {
	index    uint64
	last     uint64 // term of the last entry
	response *raftpb.Message
	term     uint64 // of this replica at the time
	own      load   // proposals of that term among the entries
	isSilent bool
}

// logEnd is the term and the index of the last entry of a log.
type logEnd struct{ term, index uint64 }

func (e logEnd) newerThan(other logEnd) bool {
	return cmp.Or(cmp.Compare(e.term, other.term), cmp.Compare(e.index, other.index)) > 0
}

func endAt(e *raftpb.Entry) logEnd { return logEnd{e.GetTerm(), e.GetIndex()} }

// endIn returns the entry that a message names: the last of a candidate, or the one before those in it.
func endIn(m *raftpb.Message) logEnd { return logEnd{m.GetLogTerm(), m.GetIndex()} }

func (l *replicaLog) end() logEnd { return logEnd{l.lastTerm, l.last} }

// update turns MsgStorageAppend into an update of the wal. If nothing in it must survive, which is
// so for an advance of the commit index alone (Raft paper, figure 2: commitIndex is volatile), there is no
// update: the commit index goes along with the next one that is written anyway. Otherwise each commit
// would cost a second fsync. Recovery finds the commit index again from the checkpoint and the leader.
//
// One rule is essential: a commit index becomes durable together with the entries that it came with. A leader
// proposes a membership change only when the one before is committed, and its message says so. Hence a
// replica that has the second change in its log knows after any restart that the first applies.
func (l *replicaLog) update(m *raftpb.Message, origins []origin) (u wal.Update, needed bool) {
	if m.Term != nil {
		l.hard = wal.HardState{Term: m.GetTerm(), Vote: m.GetVote(), Commit: m.GetCommit()}
	}
	entries, snapshot := m.GetEntries(), !raft.IsEmptySnap(m.GetSnapshot())
	if len(entries) == 0 && !snapshot && l.hard.Term == l.written.Term && l.hard.Vote == l.written.Vote {
		return u, false
	}
	u.Group = l.group
	if l.hard != l.written {
		u.Hard, l.written = new(l.hard), l.hard
	}
	if meta := m.GetSnapshot().GetMetadata(); snapshot {
		l.last, l.lastTerm = meta.GetIndex(), meta.GetTerm()
	}
	if len(entries) > 0 {
		u.Entries = walEntries(entries, origins)
		last := entries[len(entries)-1]
		l.last, l.lastTerm = last.GetIndex(), last.GetTerm()
	}
	if l.lastTerm > l.hard.Term {
		panic(fmt.Sprintf("BUG: got a log that ends at %d of term %d to write at term %d, want no term to come",
			l.last, l.lastTerm, l.hard.Term))
	}
	return u, true
}

// beginAppend notes that the update of m goes to the WAL, and returns its token.
func (l *replicaLog) beginAppend(m *raftpb.Message, installed *Installed) uint64 {
	l.sequence++
	l.appends.push(pendingAppend{token(l.incarnation, l.sequence), m.GetEntries(), installed, m.GetResponses()})
	return l.appends.last().token
}

// afterAppends keeps responses until all appends so far are durable. It returns them if that is so now.
func (l *replicaLog) afterAppends(responses []*raftpb.Message) []*raftpb.Message {
	if l.appends.len() == 0 {
		return responses
	}
	last := l.appends.last()
	last.responses = append(last.responses, responses...)
	return nil
}

// noteApplied advances the applied index. It never goes back, although an installed snapshot may overtake
// entries that the applier received earlier.
func (l *replicaLog) noteApplied(index, term uint64) {
	if index > l.applied {
		l.applied, l.appliedTerm = index, term
	}
}

// walEntries converts entries; their data is shared. The origins are those of the last ones; the others have
// come from the leader, and are summed here.
func walEntries(entries []*raftpb.Entry, origins []origin) []wal.Entry {
	converted := make([]wal.Entry, len(entries))
	for i, e := range entries {
		converted[i] = wal.Entry{
			Term: e.GetTerm(), Index: e.GetIndex(), Type: uint8(e.GetType()), Data: e.GetData(),
		}
	}
	received := len(converted) - len(origins)
	for i := range converted {
		if i < received {
			converted[i].Sum = wal.SumOf(converted[i].Data)
		} else {
			o := &origins[i-received]
			converted[i].Sum, converted[i].Pins, converted[i].Buffer = o.sum, o.pins, o.buffer
		}
	}
	return converted
}

// Tokens name an append or a load: 24 bits of incarnation, 40 bits of sequence.
const sequenceBits = 40

func token(incarnation uint32, sequence uint64) uint64 {
	return uint64(incarnation)<<sequenceBits | sequence&(1<<sequenceBits-1)
}

// ofIncarnation reports whether a token was given out by an incarnation.
func ofIncarnation(token uint64, incarnation uint32) bool {
	return token>>sequenceBits == uint64(incarnation)&(1<<(64-sequenceBits)-1)
}
