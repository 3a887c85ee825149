package groupactor

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/protocol"
)

// newShares returns a core in a cluster with topic orders, and the id of that.
func newShares(t *testing.T) (*scene, records.TopicID) {
	s, topics := newScene(t), newCluster(t)
	topics.create("orders", 2)
	s.core.settings.Image = func() *image.Image { return topics.image }
	return s, topics.image.Topic("orders").ID
}

func shareBeat(id string, epoch int32) *kmsg.ShareGroupHeartbeatRequest {
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.Version, r.GroupID, r.MemberID, r.MemberEpoch = 1, "g", id, epoch
	if epoch == 0 {
		r.SubscribedTopicNames = []string{"orders"}
	}
	return r
}

// finish ends the open share-state operations, all with one code, and returns how many there were.
func (s *scene) finish(code protocol.Code) int {
	stateOps := s.core.stateOps()
	for _, one := range stateOps {
		outcomes := share.Outcomes{}
		for _, at := range one.Partitions {
			outcomes[share.At(at.Topic, at.Partition)] = code
		}
		s.core.finish(s.now, one.Number, outcomes)
	}
	return len(stateOps)
}

// codeOf returns the code of the answer to a request of its own.
func (s *scene) codeOf(body any) protocol.Code {
	s.t.Helper()
	one := s.ask(body)
	got, answered := s.commit(protocol.None)[one]
	if !answered {
		s.t.Fatalf("got no answer to %T", body)
	}
	return got.code
}

// TestRequestsForOtherTypesOfGroupsAreRefused: a share group refuses those of consumers, and the reverse, with
// Kafka's codes.
func TestRequestsForOtherTypesOfGroupsAreRefused(t *testing.T) {
	s, _ := newShares(t)
	s.ask(shareBeat("a", 0))
	s.commit(protocol.None)
	s.mustBe("share", "Stable")
	s.reload()
	s.mustBe("share", "Stable")
	for _, test := range []struct {
		body any
		want protocol.Code
	}{
		{heartbeatOf("b", 0), protocol.GroupIDNotFound},
		{joinOf(""), protocol.InconsistentGroupProtocol},
		{&kmsg.SyncGroupRequest{}, protocol.UnknownMemberID},
		{&kmsg.HeartbeatRequest{}, protocol.UnknownMemberID},
		{commitOf(7, ""), protocol.IllegalGeneration},
		{Commit{Version: 9, Generation: -1}, protocol.GroupIDNotFound},
		{Fetch{All: true}, protocol.GroupIDNotFound},
		{DeleteOffsets{}, protocol.GroupIDNotFound},
		{Describe{}, protocol.GroupIDNotFound},
		{DescribeConsumers{}, protocol.GroupIDNotFound},
		{Delete{}, protocol.NonEmptyGroup},
		{share.AlterOffsets{Partitions: make([]share.TopicPartition, 1)}, protocol.NonEmptyGroup},
		{share.DeleteOffsets{}, protocol.NonEmptyGroup},
		{share.Describe{}, protocol.None},
	} {
		if got := s.codeOf(test.body); got != test.want {
			t.Errorf("%T: got %s, want %s", test.body, got, test.want)
		}
	}

	s, _ = newShares(t)
	s.ask(heartbeatOf("b", 0))
	s.commit(protocol.None)
	for _, body := range []any{shareBeat("a", 0), share.Describe{}, share.Partitions{}, share.AlterOffsets{}, share.DeleteOffsets{}} {
		if got := s.codeOf(body); got != protocol.GroupIDNotFound {
			t.Errorf("%T to a consumer group: got %s, want GROUP_ID_NOT_FOUND", body, got)
		}
	}
}

// TestEmptyShareGroupStaysUntilItIsDeleted: it does not expire, for its offsets do not; its deletion is answered
// when no leader knows it any more, and whoever joins meanwhile waits.
func TestEmptyShareGroupStaysUntilItIsDeleted(t *testing.T) {
	s, orders := newShares(t)
	s.ask(shareBeat("a", 0))
	s.commit(protocol.None)
	if s.finish(protocol.None) != 1 {
		t.Fatal("got no share-state operation")
	}
	s.ask(shareBeat("a", -1))
	s.commit(protocol.None)
	s.now = s.now.Add(1000 * time.Hour)
	s.core.expire(s.now)
	s.commit(protocol.None)
	s.mustBe("share", "Empty")
	kept := s.ask(share.Partitions{})
	if got := s.commit(protocol.None)[kept].result.(records.Partitions); !got.Equal(records.Partitions{orders: {0, 1}}) {
		t.Fatalf("got %v, want both partitions of orders", got)
	}

	failed := s.ask(Delete{})
	s.commit(protocol.None)
	s.finish(protocol.CoordinatorNotAvailable)
	if got := s.commit(protocol.None)[failed]; got.code != protocol.CoordinatorNotAvailable {
		t.Fatalf("got %s, want the error of the leaders", got.code)
	}
	s.reload()
	deleted, late := s.ask(Delete{}), s.ask(shareBeat("b", 0))
	if got := s.commit(protocol.None); len(got) > 0 {
		t.Fatalf("got answers before the leaders had done anything: %v", got)
	}
	s.finish(protocol.None)
	got := s.commit(protocol.None)
	if got[deleted].code != protocol.None || got[late].code != protocol.CoordinatorNotAvailable {
		t.Errorf("got %s, and %s for the late one", got[deleted].code, got[late].code)
	}
	if len(s.log.EpochRecords) > 0 || !s.core.vacant() {
		t.Errorf("got %d records, want a group that is gone", len(s.log.EpochRecords))
	}
}

// TestAlteringOffsetsMakesTheGroup: unless that cannot be written, and then nobody waits for it.
func TestAlteringOffsetsMakesTheGroup(t *testing.T) {
	s, orders := newShares(t)
	alter := share.AlterOffsets{Partitions: []share.TopicPartition{{Topic: orders, Partition: 1, Start: 40}}}
	failed := s.ask(alter)
	if got := s.commit(protocol.NotCoordinator)[failed]; got.code != protocol.CoordinatorNotAvailable {
		t.Fatalf("got %s, want COORDINATOR_NOT_AVAILABLE", got.code)
	}
	if s.finish(protocol.None) != 0 || !s.core.vacant() {
		t.Fatal("got a group, want none")
	}
	altered := s.ask(alter)
	s.commit(protocol.None)
	s.finish(protocol.None)
	got := s.commit(protocol.None)[altered]
	if outcomes, _ := got.result.(share.Outcomes); len(outcomes) != 1 || outcomes.Failure() != protocol.None {
		t.Fatalf("got %+v", got)
	}
	s.mustBe("share", "Empty")
}

// TestStateRPCsAreRetriedUntilAllLeadersRespond: each is asked about its own partitions; who does not lead any
// more, or does not answer, is asked again, or whoever leads then.
func TestStateRPCsAreRetriedUntilAllLeadersRespond(t *testing.T) {
	now, a := time.Unix(1000, 0), records.TopicID{1}
	leads := map[int32]int32{0: 1, 1: 2, 2: -1}
	leader := func(_ records.TopicID, index int32) (int32, bool) {
		node, exists := leads[index]
		return node, exists
	}
	var e stateOps
	e.begin(now, share.StateOp{Number: 7, Epoch: 3, Partitions: []share.TopicPartition{
		{Topic: a, Start: 5}, {Topic: a, Partition: 1, Start: -1}, {Topic: a, Partition: 2},
	}})
	asked := e.nextRPCs("g", 7, leader)
	if len(asked) != 2 || asked[0].node != 1 || asked[1].node != 2 {
		t.Fatalf("got %+v, want a question to brokers 1 and 2", asked)
	}
	first := asked[0].request.(*kmsg.InitializeShareGroupStateRequest)
	if p := first.Topics[0].Partitions; first.GroupID != "g" || len(p) != 1 || p[0].StateEpoch != 3 || p[0].StartOffset != 5 {
		t.Fatalf("got %+v", first)
	}
	answer := func(index int32, code protocol.Code) kmsg.Response {
		r := kmsg.NewPtrInitializeShareGroupStateResponse()
		r.Topics = []kmsg.InitializeShareGroupStateResponseTopic{{
			TopicID: a, Partitions: []kmsg.InitializeShareGroupStateResponseTopicPartition{{Partition: index, ErrorCode: int16(code)}},
		}}
		return r
	}
	e.answered(interbroker.Answered{Token: asked[0].token, Response: answer(0, protocol.None)})
	if _, over, again := e.ended(now, 7); over || again {
		t.Fatal("got an end before the last answer")
	}
	e.answered(interbroker.Answered{Token: asked[1].token, Response: answer(1, protocol.NotLeaderOrFollower)})
	if _, over, again := e.ended(now, 7); over || !again {
		t.Fatal("got no second try")
	}
	leads[1], leads[2] = 1, 1
	asked = e.nextRPCs("g", 7, leader)
	if len(asked) != 1 || asked[0].node != 1 {
		t.Fatalf("got %+v, want one question to broker 1", asked)
	}
	e.answered(interbroker.Answered{Token: asked[0].token})
	outcomes, over, _ := e.ended(now.Add(stateOpTimeout), 7)
	want := share.Outcomes{
		share.At(a, 0): protocol.None, share.At(a, 1): protocol.CoordinatorNotAvailable, share.At(a, 2): protocol.CoordinatorNotAvailable,
	}
	if !over || len(outcomes) != len(want) || len(e.open)+len(e.asks) > 0 {
		t.Fatalf("got %v, over %v", outcomes, over)
	}
	for at, code := range want {
		if outcomes[at] != code {
			t.Errorf("%v: got %s, want %s", at, outcomes[at], code)
		}
	}
}

// TestShareGroupsAreNotMadeOfOthers: neither a classic group that has offsets, nor one with members.
func TestShareGroupsAreNotMadeOfOthers(t *testing.T) {
	s, _ := newShares(t)
	s.ask(commitOf(7, ""))
	s.commit(protocol.None)
	one := s.ask(shareBeat("a", 0))
	response := s.commit(protocol.None)[one].result.(*kmsg.ShareGroupHeartbeatResponse)
	if got := protocol.Code(response.ErrorCode); got != protocol.GroupIDNotFound {
		t.Errorf("got %s, want GROUP_ID_NOT_FOUND", got)
	}
	if got := offsetOf(s.core); got != 7 {
		t.Errorf("got offset %d, want it untouched", got)
	}
}
