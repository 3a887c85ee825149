package partition

import (
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

// An actor that is built again asks how its group stands. If the group gets a leader meanwhile, that news may
// overtake the answer, which is older then: to believe it would be to refuse all records until the next election.
func TestTheNewsOfALeaderCountsMoreThanAnOlderDescription(t *testing.T) {
	s := kittest.NewSeeded(t, 1)
	parent, raft := kittest.NewProbe(s.System, "partitions"), kittest.NewProbe(s.System, "raft")
	replica := NewReplica("orders", [16]byte{1}, 0, 7, &Config{})
	replica.ID = 9
	one := parent.Spawn(t, "partition-orders-0", Spec(replica, &Options{Raft: raft.Address, Log: zerolog.Nop()}))
	kittest.Expect[raftactor.Start](t, raft, kittest.Deadline).Refuse(raftactor.ErrExists)
	question := kittest.Expect[raftactor.Describe](t, raft, kittest.Deadline)

	one.Tell(group.LeaderChanged{Group: 7, Leader: 9, Term: 3, Ready: true})
	s.Run()
	older := raftactor.GroupStatus{Group: 7, StatusView: group.StatusView{Leader: 9, Term: 3}}
	question.ReplyTo.Tell(raftactor.Described{Groups: []raftactor.GroupStatus{older}})
	s.Run()
	if got := replica.Leadership(); !got.Ready || got.Epoch != 3 {
		t.Errorf("got %+v, want a leader that takes records in epoch 3", got)
	}
}
