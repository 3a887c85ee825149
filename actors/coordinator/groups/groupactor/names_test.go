package groupactor

import (
	"math"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/protocol"
)

// TestNamesThatNoRecordCanHoldAreRefused: lengths in keys and in records of classic groups have two bytes,
// those in requests may have five. A longer name would be written as something that nobody can read.
func TestNamesThatNoRecordCanHoldAreRefused(t *testing.T) {
	long := strings.Repeat("x", math.MaxInt16+1)
	for name, change := range map[string]func(r *kmsg.JoinGroupRequest){
		"member":   func(r *kmsg.JoinGroupRequest) { r.MemberID = long },
		"instance": func(r *kmsg.JoinGroupRequest) { r.InstanceID = &long },
		"type":     func(r *kmsg.JoinGroupRequest) { r.ProtocolType = long },
		"protocol": func(r *kmsg.JoinGroupRequest) { r.Protocols[0].Name = long },
	} {
		join := joinOf("")
		if Invalid(join, settings) != nil {
			t.Fatal("a join as it should be is refused")
		}
		change(join)
		refused, is := Invalid(join, settings).(*kmsg.JoinGroupResponse)
		if !is || protocol.Code(refused.ErrorCode) != protocol.InvalidRequest {
			t.Errorf("got %+v for a long name of a %s, want INVALID_REQUEST", refused, name)
		}
	}
}

// TestMembersOfClientsWithLongNamesOutliveTheirCoordinator: the id of a member begins with the name of its
// client or its instance.
func TestMembersOfClientsWithLongNamesOutliveTheirCoordinator(t *testing.T) {
	s := newScene(t)
	long := strings.Repeat("x", math.MaxInt16)
	join := joinOf("")
	join.Version, join.InstanceID = 5, &long
	s.next++
	s.core.ask(s.now, classic.Client{ID: long}, join, s.next)
	joined := s.commit(protocol.None)[s.next].result.(*kmsg.JoinGroupResponse)
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.MemberID, sync.Generation = joined.MemberID, joined.Generation
	s.ask(sync)
	s.commit(protocol.None)
	s.reload()
	beat := kmsg.NewPtrHeartbeatRequest()
	beat.MemberID, beat.Generation = joined.MemberID, joined.Generation
	one := s.ask(beat)
	if code := codeIn(s.commit(protocol.None)[one]); code != protocol.None {
		t.Errorf("got %s from the next coordinator", code)
	}
}
