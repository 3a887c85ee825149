package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor"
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

func TestAChangeDoesNotWaitForADeposedController(t *testing.T) {
	inCluster(t, 1, []int32{1, 2, 3}, func(w *cluster) {
		for id := range int32(3) {
			w.start(id + 1)
		}
		w.eventually(10*time.Second, "forming", func() bool { return w.formed(1, 2, 3) })
		w.advance(5 * time.Second)
		w.stalled = w.nodes[1].current.Controller()
		next := w.nodes[w.others(w.stalled)[0]]
		next.ask(newTopic("a"))
		w.advance(time.Second)
		w.nodes[w.stalled].host.core.Tell(group.Transfer{To: next.host.replica})
		w.advance(deposedWait + time.Second)
		if err := kittest.Expect[Submitted](t, next.caller, 0).Err; err != nil {
			t.Error(err)
		}
	})
}

func TestTheLogIsStartedAgainIfItsHostFails(t *testing.T) {
	s := newStage(t)
	s.metadata.Tell(raftactor.Started{Err: kit.ErrOutcomeUnknown})
	s.clock.Advance(time.Second)
	kittest.Expect[raftactor.Start](t, s.raft, 0)
}
