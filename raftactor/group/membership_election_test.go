package group

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// TestARefusalNamesNothingThatMayBeReplaced: entries that are on their way to the disk may replace the one at the
// commit index, and the candidate might have the old one.
//
//	3 has 10 of term 1, and gets a new term and then 10 of term 2, which is committed
//	the refusal that waits for the first of the two appends would say: 10 of term 1 is committed
func TestARefusalNamesNothingThatMayBeReplaced(t *testing.T) {
	s := newSingle(t, &verbatim{})
	refusal := func() *raftpb.Message {
		return &raftpb.Message{Type: raftpb.MsgVoteResp.Enum(), Reject: new(true)}
	}
	s.Propose([]Propose{{Request: []byte("a")}})
	s.run()
	m := refusal()
	if s.log.attachCommit(m); m.Commit != nil {
		t.Errorf("got that %d is committed while an append is under way", m.GetCommit())
	}
	s.storage(nil)
	m = refusal()
	if s.log.attachCommit(m); m.GetCommit() != s.log.last {
		t.Errorf("got that %d is committed, want %d", m.GetCommit(), s.log.last)
	}
}
