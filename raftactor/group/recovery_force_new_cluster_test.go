package group

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/storage/wal"
)

// TestForceNewClusterKeepsTheLogAndLeavesOneVoter whatever membership change was under way when it lost the others.
func TestForceNewClusterKeepsTheLogAndLeavesOneVoter(t *testing.T) {
	single := func(kind raftpb.ConfChangeType, id uint64) *raftpb.ConfChangeSingle {
		return &raftpb.ConfChangeSingle{Type: kind.Enum(), NodeId: &id}
	}
	add, learn, remove := raftpb.ConfChangeAddNode, raftpb.ConfChangeAddLearnerNode, raftpb.ConfChangeRemoveNode
	joint := raftpb.ConfChangeTransitionJointExplicit.Enum()
	for _, one := range []struct {
		name    string
		begin   []uint64
		changes []*raftpb.ConfChangeV2
		others  []uint64
	}{
		{"two voters", []uint64{1, 2}, nil, []uint64{2}},
		{"three voters", []uint64{1, 2, 3}, nil, []uint64{2, 3}},
		{"a disk was being replaced", []uint64{1, 2, 3}, []*raftpb.ConfChangeV2{
			{Transition: joint, Changes: []*raftpb.ConfChangeSingle{single(learn, 12), single(remove, 2)}},
		}, []uint64{3}},
		{"two were being replaced", []uint64{1, 2, 3}, []*raftpb.ConfChangeV2{
			{Changes: []*raftpb.ConfChangeSingle{single(learn, 4)}},
			{Transition: joint, Changes: []*raftpb.ConfChangeSingle{single(add, 4), single(remove, 2), single(remove, 3)}},
		}, []uint64{4}},
	} {
		t.Run(one.name, func(t *testing.T) {
			first, err := bootstrap(7, one.begin)
			if err != nil {
				t.Fatal(err)
			}
			s := bootstrapped(first)
			s.Hard.Term = 5
			for i, change := range one.changes {
				data, err := proto.Marshal(change)
				if err != nil {
					t.Fatal(err)
				}
				s.Entries = append(s.Entries, wal.Entry{Term: 5, Index: uint64(2 + i), Type: uint8(raftpb.EntryConfChangeV2), Data: data})
			}
			s.Entries = append(s.Entries, wal.Entry{Term: 5, Index: uint64(2 + len(one.changes)), Data: []byte("not known to be committed")})
			got, err := ForceNewCluster(s, 1)
			if err != nil || !slices.Equal(got.Others, one.others) {
				t.Fatalf("got the others %v, %v, want %v", got.Others, err, one.others)
			}
			s.Entries, s.Hard = append(s.Entries, got.Update.Entries...), *got.Update.Hard
			log, hard, err := recovered(s)
			if err != nil {
				t.Fatal(err)
			}
			if last, term := log.End(); hard.Commit != last || term != 6 {
				t.Errorf("%d is committed of a log up to %d in term %d", hard.Commit, last, term)
			}
			if again, err := ForceNewCluster(s, 1); err != nil || len(again.Others) > 0 {
				t.Errorf("got the others %v, %v after that", again.Others, err)
			}
			if _, err := ForceNewCluster(s, 2); err == nil {
				t.Error("replica 2 has no vote, and goes on alone")
			}
		})
	}
}
