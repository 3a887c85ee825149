package group

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// TestTheNextGroupCommitsWhatWasOpen: nobody can say whether an entry was committed whose voters are lost. What it
// says of the members is void.
func TestTheNextGroupCommitsWhatWasOpen(t *testing.T) {
	before, err := bootstrap(1, []uint64{1, 2, 3})
	if err != nil {
		t.Fatal(err)
	}
	state := bootstrapped(before)
	state.Hard.Term = 5
	change := []byte("a change that would not even decode")
	state.Entries = []wal.Entry{
		{Term: 2, Index: 2, Data: []byte("a")},
		{Term: 2, Index: 3, Type: uint8(raftpb.EntryConfChangeV2), Data: change},
		{Term: 4, Index: 4, Data: []byte("b")},
	}
	first, err := adoptedUpdate(2, []uint64{9}, 100, state)
	if err != nil {
		t.Fatal(err)
	}
	core, err := NewCore(CoreConfig{Group: 2, Replica: 9, Incarnation: 1, Log: quietLogger{}}, bootstrapped(first))
	if err != nil {
		t.Fatal(err)
	}
	s := &single{Core: core}
	s.run()
	s.storage(&verbatim{})
	if s.proposals.preparer == nil || s.raft.term != 101 || s.log.applied != 5 {
		t.Errorf("got ready %t in term %d with %d applied, want all 5 in term 101", s.proposals.preparer != nil, s.raft.term, s.log.applied)
	}
	if string(state.Entries[1].Data) != string(change) || len(state.ConfState) == 0 {
		t.Error("the state of the former group was changed")
	}
}
