package share

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// TestFirstMemberGetsPartitionsOnceTheirLeadersKnowTheGroup: the first answer has none and tells the member to
// come again soon; the next one has all.
func TestFirstMemberGetsPartitionsOnceTheirLeadersKnowTheGroup(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 3)
	first := w.mustBeat("a", 0, "orders")
	w.mustHave(has(first), records.Partitions{})
	if wait := first.HeartbeatIntervalMillis; wait > 100 || first.MemberEpoch < 1 || w.g.StateName() != "Stable" {
		t.Fatalf("got %d ms, epoch %d, state %s", wait, first.MemberEpoch, w.g.StateName())
	}
	if !w.serve() || w.leaders[At(orders, 2)].start != -1 {
		t.Fatalf("got %v from the leaders, want each to begin as the config says", w.leaders)
	}
	second := w.mustBeat("a", first.MemberEpoch)
	w.mustHave(has(second), records.Partitions{orders: {0, 1, 2}})
	if second.HeartbeatIntervalMillis != 5000 {
		t.Errorf("got %d ms, want the interval of 5000", second.HeartbeatIntervalMillis)
	}
	if third := w.mustBeat("a", second.MemberEpoch); has(third) != nil || third.MemberEpoch != second.MemberEpoch {
		t.Errorf("got %+v, want nothing new", third)
	}
	if missed := w.mustBeat("a", first.MemberEpoch); has(missed).Len() != 3 {
		t.Errorf("got %v for a member that has missed an answer, want all of its partitions", has(missed))
	}
}

// TestHeartbeatsThatCannotBeRight: each with Kafka's code.
func TestHeartbeatsThatCannotBeRight(t *testing.T) {
	w := newWorld(t)
	w.settings.MaxSize = 1
	w.topic("orders", 1)
	epoch := w.mustBeat("a", 0, "orders").MemberEpoch
	empty := ""
	for name, test := range map[string]struct {
		change func(r *kmsg.ShareGroupHeartbeatRequest)
		want   protocol.Code
	}{
		"no member":        {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberID = "" }, protocol.InvalidRequest},
		"no group":         {func(r *kmsg.ShareGroupHeartbeatRequest) { r.GroupID = "" }, protocol.InvalidRequest},
		"an empty rack":    {func(r *kmsg.ShareGroupHeartbeatRequest) { r.RackID = &empty }, protocol.InvalidRequest},
		"epoch -2":         {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberEpoch = -2 }, protocol.InvalidRequest},
		"joins no topic":   {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberEpoch = 0 }, protocol.InvalidRequest},
		"another epoch":    {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberEpoch += 5 }, protocol.FencedMemberEpoch},
		"a long id":        {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberID = strings.Repeat("x", 1<<15) }, protocol.InvalidRequest},
		"one too many":     {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberID = "b" }, protocol.GroupMaxSizeReached},
		"unknown leaves":   {func(r *kmsg.ShareGroupHeartbeatRequest) { r.MemberID, r.MemberEpoch = "b", -1 }, protocol.UnknownMemberID},
		"nothing is wrong": {func(*kmsg.ShareGroupHeartbeatRequest) {}, protocol.None},
	} {
		r := kmsg.NewPtrShareGroupHeartbeatRequest()
		r.GroupID, r.MemberID, r.MemberEpoch = "g", "a", epoch
		test.change(r)
		var response *kmsg.ShareGroupHeartbeatResponse
		if err := Check(r); err != nil {
			response = Refused(err)
		} else {
			response = w.g.Heartbeat(w.now, client{}, r, w)
		}
		if got := protocol.Code(response.ErrorCode); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
	w.settings.MaxSize = 2
	if got := w.beat("b", 3); protocol.Code(got.ErrorCode) != protocol.UnknownMemberID {
		t.Errorf("got %s for an unknown member, want UNKNOWN_MEMBER_ID", protocol.Code(got.ErrorCode))
	}
}

// TestNewPartitionsBeginWithTheirFirstRecord: a topic that grows while the group reads it loses nothing. A
// topic that appears later begins as the config says.
func TestNewPartitionsBeginWithTheirFirstRecord(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 1)
	epoch := w.mustBeat("a", 0, "orders", "later").MemberEpoch
	w.serve()
	epoch = w.mustBeat("a", epoch).MemberEpoch
	w.topic("orders", 2)
	later := w.topic("later", 1)
	w.now = w.now.Add(time.Minute)
	epoch = w.mustBeat("a", epoch).MemberEpoch
	w.serve()
	if got := w.leaders; got[At(orders, 0)].start != -1 || got[At(orders, 1)].start != 0 || got[At(later, 0)].start != -1 {
		t.Errorf("got %v", got)
	}
	w.mustHave(has(w.mustBeat("a", epoch)), records.Partitions{orders: {0, 1}, later: {0}})
	delete(w.topics, "later")
	w.version++
	w.g.Forget([]records.TopicID{later})
	w.commit()
	w.now = w.now.Add(time.Minute)
	w.mustHave(has(w.mustBeat("a", epoch+1)), records.Partitions{orders: {0, 1}})
}

// TestLeadersThatCannotBeginAreAskedAgain: after a pause, and only those.
func TestLeadersThatCannotBeginAreAskedAgain(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 2)
	w.refuses = protocol.CoordinatorNotAvailable
	epoch := w.mustBeat("a", 0, "orders").MemberEpoch
	w.serve()
	if again := w.mustBeat("a", epoch); w.serve() || again.HeartbeatIntervalMillis != int32(stateOpBackoff.Milliseconds()) {
		t.Fatalf("got %d ms, want a pause", again.HeartbeatIntervalMillis)
	}
	w.refuses = protocol.None
	w.now = w.now.Add(stateOpBackoff)
	w.mustBeat("a", epoch)
	if !w.serve() {
		t.Fatal("got no second try")
	}
	w.mustHave(has(w.mustBeat("a", epoch)), records.Partitions{orders: {0, 1}})
}

// TestCoordinatorThatRestartsAtAnyStep: whatever of the first steps another coordinator has done, and whatever
// of it is in the log, the member gets its partitions, and records that it has begun with stay its own.
func TestCoordinatorThatRestartsAtAnyStep(t *testing.T) {
	for step := range 5 {
		w := newWorld(t)
		orders := w.topic("orders", 2)
		epoch := w.mustBeat("a", 0, "orders").MemberEpoch // noted as initializing
		switch step {
		case 0: // nobody was asked
			w.restart()
		case 1: // the leaders have begun, and that is not noted
			for _, one := range w.g.TakeStateOps() {
				w.carryOut(one)
			}
			w.restart()
		case 2: // the note is not committed
			for _, one := range w.g.TakeStateOps() {
				w.g.Finish(w.now, one.Number, w.carryOut(one))
			}
			w.g.Take()
			w.g.Settle(false)
			w.restart()
		case 3: // noted, and not assigned
			w.serve()
			w.restart()
		case 4: // assigned
			w.serve()
			epoch = w.mustBeat("a", epoch).MemberEpoch
			w.leaders[At(orders, 1)] = state83{w.leaders[At(orders, 1)].epoch, 77}
			w.restart()
		}
		for range 4 {
			w.now = w.now.Add(2 * time.Second)
			epoch = w.mustBeat("a", epoch).MemberEpoch
			w.serve()
		}
		w.mustHave(has(w.mustBeat("a", epoch, "orders")), records.Partitions{orders: {0, 1}})
		if start := w.leaders[At(orders, 1)].start; step == 4 && start != 77 {
			t.Errorf("got start %d after a restart, want 77 untouched", start)
		}
	}
}

// TestStateOpOfAnEarlierCoordinatorIsFenced: it must not take a partition back to its first record after the
// group has read from it.
func TestStateOpOfAnEarlierCoordinatorIsFenced(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 1)
	epoch := w.mustBeat("a", 0, "orders").MemberEpoch
	w.serve()
	epoch = w.mustBeat("a", epoch).MemberEpoch
	w.topic("orders", 2)
	w.now = w.now.Add(time.Minute)
	epoch = w.mustBeat("a", epoch).MemberEpoch
	late := w.g.TakeStateOps()
	w.restart()
	for range 3 {
		epoch = w.mustBeat("a", epoch).MemberEpoch
		w.serve()
		w.now = w.now.Add(2 * time.Second)
	}
	w.mustHave(has(w.mustBeat("a", epoch, "orders")), records.Partitions{orders: {0, 1}})
	read := state83{w.leaders[At(orders, 1)].epoch, 50}
	w.leaders[At(orders, 1)] = read
	if len(late) != 1 || w.carryOut(late[0]).Failure() != protocol.FencedStateEpoch || w.leaders[At(orders, 1)] != read {
		t.Errorf("got %+v after %+v, want %+v", w.leaders[At(orders, 1)], late, read)
	}
}

// TestStateOfAnEarlierGroupIsDropped: its leader has a newer epoch than the new group of the name.
func TestStateOfAnEarlierGroupIsDropped(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 1)
	w.leaders[At(orders, 0)] = state83{50, 1234}
	epoch := w.mustBeat("a", 0, "orders").MemberEpoch
	for range 4 {
		w.serve()
		w.now = w.now.Add(time.Second)
		epoch = w.mustBeat("a", epoch).MemberEpoch
	}
	w.mustHave(has(w.mustBeat("a", epoch, "orders")), records.Partitions{orders: {0}})
	if got := w.leaders[At(orders, 0)]; got.start != -1 || got.epoch >= 50 {
		t.Errorf("got %+v, want a new state", got)
	}
}

// TestSilentMembersGo: after a session, and the others get what they had.
func TestSilentMembersGo(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 2)
	w.mustBeat("a", 0, "orders")
	w.serve()
	w.mustBeat("b", 0, "orders")
	w.now = w.now.Add(30 * time.Second)
	epoch := w.mustBeat("b", 0, "orders").MemberEpoch
	if next := w.g.Next(); next.Sub(w.now) != 15*time.Second {
		t.Fatalf("got a deadline in %v, want that of the silent one in 15s", next.Sub(w.now))
	}
	w.now = w.now.Add(15 * time.Second)
	w.g.Tick(w.now, w)
	w.commit()
	w.mustHave(has(w.mustBeat("b", epoch, "orders")), records.Partitions{orders: {0, 1}})
	if got := w.beat("a", epoch); protocol.Code(got.ErrorCode) != protocol.UnknownMemberID {
		t.Errorf("got %s for the silent one, want UNKNOWN_MEMBER_ID", protocol.Code(got.ErrorCode))
	}
	w.mustBeat("b", -1)
	if w.g.StateName() != "Empty" || w.g.Size() != 0 {
		t.Errorf("got %s with %d members, want an empty group", w.g.StateName(), w.g.Size())
	}
}

// TestHeartbeatThatIsNotCommittedHasNotHappened: neither has anybody been asked for anything.
func TestHeartbeatThatIsNotCommittedHasNotHappened(t *testing.T) {
	w := newWorld(t)
	w.topic("orders", 1)
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.GroupID, r.MemberID, r.SubscribedTopicNames = "g", "a", []string{"orders"}
	w.g.Heartbeat(w.now, client{}, r, w)
	w.g.Take()
	w.g.Settle(false)
	if w.g.Size() != 0 || w.g.Recorded() || len(w.g.TakeStateOps()) > 0 || !w.g.Next().IsZero() {
		t.Fatalf("got %d members in epoch %d", w.g.Size(), w.g.Epoch())
	}
	epoch := w.mustBeat("a", 0, "orders").MemberEpoch
	w.serve()
	if got := has(w.mustBeat("a", epoch)); got.Len() != 1 {
		t.Errorf("got %v, want the partition", got)
	}
}

// TestOffsetsOfAnAdministrator: altered ones begin anew in a newer epoch, deleted ones are forgotten, and what
// could not be done is done with the next request.
func TestOffsetsOfAnAdministrator(t *testing.T) {
	w := newWorld(t)
	orders := w.topic("orders", 2)
	if w.g.Alter(AlterOffsets{Partitions: []TopicPartition{{orders, 1, 40}}}, w) == 0 {
		t.Fatal("got no share-state operation")
	}
	w.commit()
	w.serve()
	if got := w.leaders[At(orders, 1)]; got.start != 40 || !w.g.Initialized().Equal(records.Partitions{orders: {1}}) {
		t.Fatalf("got %+v and %v", got, w.g.Initialized())
	}
	w.refuses = protocol.CoordinatorNotAvailable
	if w.g.DropTopics([]records.TopicID{orders, {9}}, w) == 0 {
		t.Fatal("got no share-state operation")
	}
	w.commit()
	w.serve()
	w.refuses = protocol.None
	w.restart()
	if w.g.Initialized().Len() != 0 || w.g.DropAll(w) == 0 {
		t.Fatalf("got %v and nothing to do, want the rest of the deletion", w.g.Initialized())
	}
	w.commit()
	w.serve()
	if len(w.leaders) > 0 || w.g.DropAll(w) != 0 {
		t.Fatalf("got %v, want nothing left", w.leaders)
	}
	w.g.Remove()
	w.commit()
	if len(w.log) > 0 {
		t.Errorf("got %d records of a group that is gone", len(w.log))
	}
}
