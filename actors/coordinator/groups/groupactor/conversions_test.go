package groupactor

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/protocol"
)

// joinStatic sends the JoinGroup of a static member that has no id, or not any more.
func (s *scene) joinStatic(instance string) classic.Ticket {
	join := joinOf("")
	join.Version, join.InstanceID = 5, &instance
	return s.ask(join)
}

// A static member comes back under a new id. While that is on its way to the log, the group is converted for
// a member of the KIP-848 protocol. Whatever becomes of either write, both are answered.
func TestStaticMemberThatComesBackIsAnsweredByAConvertedGroup(t *testing.T) {
	for _, codes := range [][2]protocol.Code{
		{protocol.None, protocol.None},
		{protocol.None, protocol.CoordinatorNotAvailable},
		{protocol.CoordinatorNotAvailable, protocol.None},
		{protocol.CoordinatorNotAvailable, protocol.CoordinatorNotAvailable},
	} {
		s, ids := newScene(t), 0
		s.core.settings.Classic.NewID = func() string { ids++; return string(rune('a' + ids)) }
		s.core.classic = classic.New("g", &s.core.settings.Classic, s.now)
		first := s.joinStatic("i")
		joined := s.commit(protocol.None)[first].result.(*kmsg.JoinGroupResponse)
		sync := kmsg.NewPtrSyncGroupRequest()
		sync.MemberID, sync.Generation = joined.MemberID, joined.Generation
		s.ask(sync)
		s.commit(protocol.None)

		back, heartbeat := s.joinStatic("i"), s.ask(heartbeatOf("m1", 0))
		_, writes := s.core.take()
		if len(writes) != 2 {
			t.Fatalf("got %d writes, want that of the static member and the conversion", len(writes))
		}
		answered := map[classic.Ticket]protocol.Code{}
		for i, one := range writes {
			s.core.written(s.now, Written{Token: one.token, Code: codes[i]})
			answers, _ := s.core.take()
			for _, one := range answers {
				answered[one.ticket] = codeIn(one)
			}
		}
		for i, ticket := range []classic.Ticket{back, heartbeat} {
			if code, is := answered[ticket]; !is || code != codes[i] {
				t.Errorf("got %s (answered: %t) for request %d after %v", code, is, i, codes)
			}
		}
	}
}

// The last member of the KIP-848 protocol leaves, and the others have to join again to get what it had. They
// hear so from the next coordinator too.
func TestNextCoordinatorKnowsThatMembersHaveToJoinAgain(t *testing.T) {
	s := newScene(t)
	id := s.joinAlone("orders")
	s.ask(heartbeatOf("m1", 0))
	s.commit(protocol.None)
	s.ask(heartbeatOf("m1", -1))
	s.commit(protocol.None)
	for range 2 {
		s.mustBe("classic", "PreparingRebalance")
		beat := kmsg.NewPtrHeartbeatRequest()
		beat.MemberID, beat.Generation = id, s.core.classic.Generation()
		one := s.ask(beat)
		if got := codeIn(s.commit(protocol.None)[one]); got != protocol.RebalanceInProgress {
			t.Errorf("got %s, want the member to join again", got)
		}
		s.reload()
	}

	// Once it has, its assignment is all that there is to know.
	join := joinOf(id)
	join.SessionTimeoutMillis = 3_600_000
	one := s.ask(join)
	joined := s.commit(protocol.None)[one].result.(*kmsg.JoinGroupResponse)
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.MemberID, sync.Generation = joined.MemberID, joined.Generation
	s.ask(sync)
	s.commit(protocol.None)
	s.now = s.now.Add(time.Second)
	s.reload()
	s.mustBe("classic", "Stable")
}

// A batch converts an empty classic group, and deletes it as soon as its member has left. When it is refused
// the group is what the log says: classic, and there. That of the first heartbeat is refused too, so that the
// others come together.
func TestClassicGroupOutlivesABatchThatConvertsAndDeletesIt(t *testing.T) {
	s := newScene(t)
	s.leaveClassic(s.joinAlone("orders"))
	requests := []any{heartbeatOf("m1", 0), heartbeatOf("m2", 0), heartbeatOf("m2", -1), Delete{}}
	var asked []classic.Ticket
	for _, body := range requests {
		asked = append(asked, s.ask(body))
	}
	answers := s.commit(protocol.CoordinatorNotAvailable)
	for i, one := range asked {
		if got := codeIn(answers[one]); got != protocol.CoordinatorNotAvailable {
			t.Errorf("got %s for request %d, want COORDINATOR_NOT_AVAILABLE", got, i)
		}
	}
	s.mustBe("classic", "Empty")
	if s.core.vacant() {
		t.Error("got a group that may be forgotten, want it kept as it is in the log")
	}
	s.ask(Delete{})
	s.commit(protocol.None)
	if s.log.Record != nil || !s.core.vacant() {
		t.Error("got a group that is there after its deletion")
	}
}
