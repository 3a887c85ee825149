package logtail

import (
	"bytes"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// entryOverhead is what an entry costs in memory besides its data.
const entryOverhead = 128

// Tail is the durable end of the group's log in memory; it is the raft.Storage that raft reads from. It
// changes exactly when the WAL reports that an append is durable, in the order of the appends, so it has the
// entries that Load would return after a restart, except for the trimmed ones.
//
// Trimmed are the entries that are applied and that no peer needs. The index and term of the last trimmed
// entry stay, since raft compares against the entry before the first one.
type Tail struct {
	prevIndex, prevTerm uint64          // the entry before entries[0]
	entries             []*raftpb.Entry // contiguous; never changed in place while raft may hold a slice of it
	bytes               int64           // of entries, overhead included
	trimmed             int             // upper bound of the unused array slots before entries
	budget              *Budget         // of all groups of the node; nil: there is none
	account             *Account        // nil before SetBudget

	// SnapshotFunc returns the metadata of a snapshot at the applied index, or nil if none is available. Raft
	// needs it only on a leader with peers.
	SnapshotFunc func() *raftpb.Snapshot

	// The initial state, which raft reads once. Started drops it.
	hard *raftpb.HardState
	conf *raftpb.ConfState
}

var _ raft.Storage = (*Tail)(nil)

// New returns an empty tail that continues after the entry with the given index and term. Raft starts from
// hard and conf.
func New(prevIndex, prevTerm uint64, hard *raftpb.HardState, conf *raftpb.ConfState) Tail {
	return Tail{prevIndex: prevIndex, prevTerm: prevTerm, hard: hard, conf: conf}
}

// PrevIndex returns the index of the entry before the first one in the tail.
func (t *Tail) PrevIndex() uint64 { return t.prevIndex }

// PrevTerm returns the term of the entry at PrevIndex.
func (t *Tail) PrevTerm() uint64 { return t.prevTerm }

// All returns the entries in the tail. The slice is read-only, and valid until the tail changes.
func (t *Tail) All() []*raftpb.Entry { return t.entries }

// Bytes returns the memory that is counted for the entries.
func (t *Tail) Bytes() int64 { return t.bytes }

// InitialConf returns the membership that New was given, or nil after Started.
func (t *Tail) InitialConf() *raftpb.ConfState { return t.conf }

// Budget returns the budget that the tail counts against, which may be nil.
func (t *Tail) Budget() *Budget { return t.budget }

// SetBudget counts the tail against a budget from now on. It may be called once.
func (t *Tail) SetBudget(budget *Budget) {
	t.budget = budget
	t.account = &Account{budget: budget}
	t.account.set(t.bytes)
}

// Account returns what the tail has taken from its budget.
func (t *Tail) Account() *Account { return t.account }

// Release returns the tail's bytes to its budget. The tail must not be used afterwards.
func (t *Tail) Release() { t.count(-t.bytes) }

// EntryBytes returns the memory that is counted for an entry.
func EntryBytes(e *raftpb.Entry) int64 { return int64(len(e.GetData())) + entryOverhead }

// End returns the index and term of the last entry.
func (t *Tail) End() (index, term uint64) {
	if n := len(t.entries); n > 0 {
		return t.Last(), t.entries[n-1].GetTerm()
	}
	return t.prevIndex, t.prevTerm
}

// Last returns the index of the last entry.
func (t *Tail) Last() uint64 { return t.prevIndex + uint64(len(t.entries)) }

// InitialState implements raft.Storage.
func (t *Tail) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	return t.hard, raftpb.EnsureConfState(t.conf), nil
}

// Started drops what only a starting raft needs.
func (t *Tail) Started() { t.hard, t.conf = nil, nil }

// Entries implements raft.Storage. The slice is a copy: raft may append to it and hands it on in messages,
// while trim clears the tail's own.
func (t *Tail) Entries(lo, hi, maxSize uint64) ([]*raftpb.Entry, error) {
	if lo <= t.prevIndex {
		return nil, raft.ErrCompacted
	}
	if hi > t.Last()+1 {
		return nil, raft.ErrUnavailable
	}
	run := t.entries[lo-t.prevIndex-1 : hi-t.prevIndex-1]
	size, n := uint64(0), 0
	for n < len(run) {
		size += uint64(EntryBytes(run[n]))
		if size > maxSize && n > 0 { // at least one, or a large entry would block the log for ever
			break
		}
		n++
	}
	return append(make([]*raftpb.Entry, 0, n), run[:n]...), nil
}

// Term implements raft.Storage.
func (t *Tail) Term(i uint64) (uint64, error) {
	switch {
	case i < t.prevIndex:
		return 0, raft.ErrCompacted
	case i == t.prevIndex:
		return t.prevTerm, nil
	case i > t.Last():
		return 0, raft.ErrUnavailable
	}
	return t.entries[i-t.prevIndex-1].GetTerm(), nil
}

// LastIndex implements raft.Storage.
func (t *Tail) LastIndex() (uint64, error) { return t.Last(), nil }

// FirstIndex implements raft.Storage.
func (t *Tail) FirstIndex() (uint64, error) { return t.prevIndex + 1, nil }

// Snapshot implements raft.Storage. Raft calls it when a peer needs trimmed entries. The result has only
// metadata; the peer fetches the data in a snapshot transfer.
func (t *Tail) Snapshot() (*raftpb.Snapshot, error) {
	if s := t.SnapshotFunc(); s != nil {
		return s, nil
	}
	return nil, raft.ErrSnapshotTemporarilyUnavailable
}

// Restart empties the log, which continues after the given last entry of an installed snapshot.
func (t *Tail) Restart(index, term uint64) {
	t.count(-t.bytes)
	t.entries, t.prevIndex, t.prevTerm = nil, index, term
}

// count adds bytes, which may be negative, to the size of the tail and to its budget.
func (t *Tail) count(bytes int64) {
	t.bytes += bytes
	t.account.set(t.bytes)
}

// Append adds durable entries; those that the tail has at the first one's index and after are dropped, as
// the WAL drops them.
func (t *Tail) Append(entries []*raftpb.Entry) {
	if len(entries) == 0 {
		return
	}
	first := entries[0].GetIndex()
	if first <= t.prevIndex || first > t.Last()+1 {
		panic(fmt.Sprintf("BUG: got append at %d, want it in [%d, %d]", first, t.prevIndex+1, t.Last()+1))
	}
	keep := int(first - t.prevIndex - 1)
	grown := int64(0)
	for _, e := range t.entries[keep:] {
		grown -= EntryBytes(e)
	}
	clear(t.entries[keep:])
	t.entries = append(t.entries[:keep], entries...)
	for _, e := range entries {
		grown += EntryBytes(e)
	}
	t.count(grown)
}

// Trim drops the entries up to and including index and keeps the identity of the last one dropped.
func (t *Tail) Trim(index uint64) {
	if index <= t.prevIndex {
		return
	}
	if index > t.Last() {
		panic(fmt.Sprintf("BUG: got trim to %d, want at most %d", index, t.Last()))
	}
	n := int(index - t.prevIndex)
	freed := int64(0)
	for _, e := range t.entries[:n] {
		freed += EntryBytes(e)
	}
	t.count(-freed)
	t.prevIndex, t.prevTerm = index, t.entries[n-1].GetTerm()
	if n == len(t.entries) && cap(t.entries) > smallTail {
		t.entries = nil // an idle group keeps no large array
		return
	}
	clear(t.entries[:n])
	t.entries = t.entries[n:] // append makes room at the front when it runs out of it at the end
	if t.trimmed += n; t.trimmed > len(t.entries)+wastedTail {
		t.entries, t.trimmed = slices.Clone(t.entries), 0 // no append may come for days
	}
}

// Excess returns the index up to which entries would have to be trimmed so that at most limit bytes are
// left, but no further than upTo.
func (t *Tail) Excess(limit int64, upTo uint64) uint64 {
	index, left := t.prevIndex, t.bytes
	for _, e := range t.entries {
		if left <= limit || index >= upTo {
			break
		}
		index++
		left -= EntryBytes(e)
	}
	return index
}

// Detach copies the data of the entries in (after, upTo], so that they no longer pin the buffers in which
// they arrived. The entries are replaced and not modified, since a link may still be sending them.
func (t *Tail) Detach(after, upTo uint64) {
	for index := max(after, t.prevIndex) + 1; index <= min(upTo, t.Last()); index++ {
		at := index - t.prevIndex - 1
		e := t.entries[at]
		d := &detached{kind: e.GetType(), term: e.GetTerm(), index: index}
		d.Type, d.Term, d.Index, d.Data = &d.kind, &d.term, &d.index, bytes.Clone(e.GetData())
		t.entries[at] = &d.Entry
	}
}

// detached is an entry together with what its fields point to, in one allocation.
type detached struct {
	raftpb.Entry
	kind        raftpb.EntryType
	term, index uint64
}

const (
	// smallTail is how many entries' worth of pointers an idle group may keep.
	smallTail = 4
	// wastedTail is by how many the trimmed slots of the array may exceed the used ones before it is
	// reallocated.
	wastedTail = 64
)
