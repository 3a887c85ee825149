package metadata

import (
	"errors"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Whoever waits for this actor hears of it when it goes: that the outcome is open of what was sent, that it
// was not begun of what was not.
func TestWhoWaitsIsAnsweredWhenTheActorGoes(t *testing.T) {
	s := joined(t)
	Call(s.metadata, 0, Submit{Request: controller.Drain{}, ReplyTo: s.caller.Address, Token: 1})
	s.next()
	s.metadata.Call(s.caller.Address, 0, func(to kit.Address) kit.Request { return AllocateProducerID{to, 2} })
	s.next()
	s.metadata.Call(s.caller.Address, 0, func(to kit.Address) kit.Request { return DescribeQuorum{to, 3} })
	s.lead(false)
	s.submit(4, 0)
	s.caller.ExpectNone(t)
	stop(s)
	got := map[uint64]protocol.Code{}
	for _, message := range s.caller.All() {
		switch m := message.(type) {
		case Submitted:
			got[m.Token] = protocol.CodeOf(m.Err)
		case ProducerIDAllocated:
			got[m.Token] = protocol.CodeOf(m.Err)
		case QuorumDescribed:
			got[m.Token] = protocol.CodeOf(m.Err)
		default:
			t.Errorf("got %T", m)
		}
	}
	want := map[uint64]protocol.Code{
		1: protocol.RequestTimedOut, 2: protocol.RequestTimedOut, 3: protocol.RequestTimedOut, 4: protocol.NotController,
	}
	for token, code := range want {
		if got[token] != code {
			t.Errorf("question %d: got %v, want %v", token, got[token], code)
		}
	}
	s.caller.ExpectNone(t)
}

// stop ends the actor as its supervisor does.
func stop(s *stage) {
	s.t.Helper()
	s.system.Stop(s.metadata)
	if got := kittest.Expect[kit.Terminated](s.t, s.parent, time.Second); !got.Who.Equal(s.metadata) {
		s.t.Fatalf("got %+v", got)
	}
}

// An actor that was rebuilt knows that nothing is missing: its group, which has gone on, does not tell it again.
func TestRebuiltActorHasCaughtUp(t *testing.T) {
	s := newStage(t)
	s.metadata.Tell(group.CaughtUp{Group: image.MetadataGroup})
	stop(s)
	spec, err := Spec(s.options)
	if err != nil {
		t.Fatal(err)
	}
	s.metadata = s.parent.Spawn(t, "metadata", spec)
	s.metadata.Tell(Subscribe{Who: s.caller.Address})
	if got := kittest.Expect[ImageChanged](t, s.caller, time.Second); !got.First || !got.CaughtUp {
		t.Errorf("got %+v, want that nothing is missing", got)
	}
}

// A group tells once that nothing is missing. When that finds the actor between two lives, the next one asks.
func TestEventsMissedDuringARestartAreRequested(t *testing.T) {
	s := newStage(t)
	s.metadata.Tell(Subscribe{Who: s.caller.Address})
	kittest.Expect[ImageChanged](t, s.caller, time.Second)
	s.metadata.Tell(raftactor.Started{Group: image.MetadataGroup, Err: raftactor.ErrExists})
	kittest.Expect[raftactor.Describe](t, s.raft, time.Second)
	described := raftactor.GroupStatus{Group: image.MetadataGroup}
	described.CaughtUp = true
	s.metadata.Tell(raftactor.Described{Groups: []raftactor.GroupStatus{described}})
	if got := kittest.Expect[ImageChanged](t, s.caller, time.Second); !got.CaughtUp {
		t.Errorf("got %+v, want that nothing is missing", got)
	}
	gone := errors.New("the replica fails again and again")
	described.State, described.Err = raftactor.GivenUp, gone
	s.metadata.Tell(raftactor.Described{Groups: []raftactor.GroupStatus{described}})
	if got := kittest.Expect[raftactor.Offline](t, s.parent, time.Second); !errors.Is(got.Err, gone) {
		t.Errorf("got %+v, want that the group is offline", got)
	}
}

// The status that was asked for may be older than news which the group has told since.
func TestTheNewsOfALeaderCountsMoreThanAnOlderStatus(t *testing.T) {
	s := newStage(t)
	s.lead(true)
	s.metadata.Tell(raftactor.Described{Groups: []raftactor.GroupStatus{{Group: image.MetadataGroup}}})
	if got := s.current.Controller(); got != 1 {
		t.Errorf("got controller %d, want 1", got)
	}
}
