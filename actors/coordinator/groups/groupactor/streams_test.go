package groupactor

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/protocol"
)

// beatStreams sends a heartbeat of a member of an application that reads topic orders.
func (s *scene) beatStreams(epoch int32) *kmsg.StreamsGroupHeartbeatResponse {
	s.t.Helper()
	r := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	r.Version, r.Group, r.MemberID, r.MemberEpoch = 1, "g", "a", epoch
	if epoch == 0 {
		r.RebalanceTimeoutMillis = 1000
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		r.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
				SubtopologyID: "0", SourceTopics: []string{"orders"},
			}},
		}
	}
	one := s.ask(r)
	answer, is := s.commit(protocol.None)[one].result.(*streams.Answer)
	if !is || answer.ErrorCode != 0 {
		s.t.Fatalf("got %+v, want an answer of the group", answer)
	}
	return answer.StreamsGroupHeartbeatResponse
}

// TestStreamsGroupKeepsOffsetsForItsMembers: from its first member over a restart to its end, it takes their commits
// and refuses what is for other types of groups.
func TestStreamsGroupKeepsOffsetsForItsMembers(t *testing.T) {
	s, _ := newShares(t)
	if got := s.beatStreams(0); got.MemberEpoch != 1 || len(got.ActiveTasks) != 0 {
		t.Errorf("got %+v, want no tasks before others can join", got)
	}
	s.mustBe("streams", "Assigning")
	s.now = s.now.Add(3 * time.Second)
	s.core.tick(s.now)
	s.commit(protocol.None)
	if got := s.beatStreams(1); got.MemberEpoch != 2 || len(got.ActiveTasks) != 1 {
		t.Errorf("got %+v, want all tasks", got)
	}
	s.mustBe("streams", "Stable")
	s.reload()
	s.mustBe("streams", "Stable")
	commit := commitOf(7, "")
	commit.Version, commit.MemberID = 9, "a"
	for _, test := range []struct {
		body  any
		epoch int32
		want  protocol.Code
	}{
		{commit, 2, protocol.None},
		{commit, 3, protocol.StaleMemberEpoch},
		{heartbeatOf("b", 0), 0, protocol.GroupIDNotFound},
		{DescribeConsumers{}, 0, protocol.GroupIDNotFound},
		{streams.Describe{}, 0, protocol.None},
		{Delete{}, 0, protocol.NonEmptyGroup},
	} {
		if one, is := test.body.(Commit); is {
			one.Generation = test.epoch
			test.body = one
		}
		if got := s.codeOf(test.body); got != test.want {
			t.Errorf("%T: got %s, want %s", test.body, got, test.want)
		}
	}
	other := s.ask(DescribeConsumers{})
	if got := s.commit(protocol.None)[other].result; got != (OtherType{}) {
		t.Errorf("describe it as a consumer group: got %v, want that it is of another type", got)
	}
	s.beatStreams(-1)
	s.mustBe("streams", "Empty")
	if got := s.codeOf(Delete{}); got != protocol.None {
		t.Errorf("delete the empty group: got %s", got)
	}
	if !s.core.vacant() {
		t.Error("the group is deleted, but not gone")
	}
}
