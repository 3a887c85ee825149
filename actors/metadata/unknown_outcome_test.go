package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

func TestACreationWithAnUnknownOutcomeIsRepeated(t *testing.T) {
	for made, want := range map[bool]protocol.Code{false: protocol.None, true: protocol.RequestTimedOut} {
		s := joined(t)
		s.submit(1, time.Minute)
		first := s.next()
		s.metadata.Tell(group.LeaderChanged{Leader: uint64(image.NewReplicaID(1, 1)), Term: 2, Ready: true})
		first.Refuse(kit.ErrOutcomeUnknown)
		if s.clock.Advance(time.Second); made {
			s.commit(first)
		}
		s.commit(s.next())
		if got := s.answer().Err; protocol.CodeOf(got) != want {
			t.Errorf("made by the first attempt: %t; got %v, want %v", made, got, want)
		}
		s.caller.ExpectNone(t)
	}
}
