package link

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// silence is a session whose clock the test holds.
type silence struct {
	failureDetector
	now   time.Duration
	ended error
}

func newSilence(limit time.Duration) *silence {
	s := &silence{}
	established := time.Unix(0, 0)
	var cancel context.CancelCauseFunc = func(err error) { s.ended = err }
	s.failureDetector = failureDetector{limit: limit, session: &session{
		cancel: cancel, established: established, now: func() time.Time { return established.Add(s.now) },
	}}
	return s
}

// TestSilentPeerIsFoundAtTheLimit: the last ping came a moment after a beat.
func TestSilentPeerIsFoundAtTheLimit(t *testing.T) {
	s := newSilence(500 * time.Millisecond)
	s.now = time.Millisecond
	s.heard(s.now)
	for beat := 1; beat < 4; beat++ {
		s.now = time.Duration(beat) * pingEvery
		s.check()
		if s.ended != nil {
			t.Fatalf("after %v: %v", s.now, s.ended)
		}
	}
	s.now = DefaultSilence
	s.check()
	if !errors.Is(s.ended, errSilent) {
		t.Fatalf("after %v: got %v, want %v", s.now, s.ended, errSilent)
	}
}

// TestFrozenProcessHearsItsPeersFirst: a minute has passed for a process that was stopped. What its peers
// have sent meanwhile is still to be read.
func TestFrozenProcessHearsItsPeersFirst(t *testing.T) {
	s := newSilence(500 * time.Millisecond)
	s.now = time.Minute
	s.check()
	s.check() // the beat after may come at once
	if s.ended != nil {
		t.Fatalf("at the second look: %v", s.ended)
	}
	s.heard(s.now)
	s.check()
	if s.ended != nil {
		t.Fatalf("after a pong: %v", s.ended)
	}
}

func TestOnlyPongsOfTheSameSessionEndItsSilence(t *testing.T) {
	earlier, s := newSilence(DefaultSilence), newSilence(DefaultSilence)
	s.session.established, s.session.failureDetector, s.now = s.session.established.Add(time.Second), &s.failureDetector, time.Second
	peers := NewPeers(NewSelf(Hello{Node: 1}), Options{})
	peers.add(2, kit.Address{}).session.Store(s.session)
	ping := s.session.ping()
	s.now += pingEvery
	if peers.RecordPong(2, earlier.session.ping().Number); s.quiet() != pingEvery {
		t.Errorf("after a pong of an earlier session: got a silence of %v, want %v", s.quiet(), pingEvery)
	}
	s.now += DefaultSilence
	if peers.RecordPong(2, ping.Number); s.quiet() != 0 {
		t.Errorf("after a late pong: got a silence of %v, want none", s.quiet())
	}
}

// TestHeartbeatsRunWhileThereAreSessions: all are called, and the last one to leave ends it.
func TestHeartbeatsRunWhileThereAreSessions(t *testing.T) {
	defer kittest.NoLeaks(t)
	var p heartbeatScheduler
	for range 2 { // it can begin again
		var leaves []func()
		for range 3 {
			ping, leave, err := p.join(&newSilence(time.Hour).failureDetector)
			if err != nil {
				t.Fatal(err)
			}
			leaves = append(leaves, leave)
			<-ping
			<-ping
		}
		for _, leave := range leaves {
			leave()
		}
		if p.end != nil || len(p.members) > 0 {
			t.Fatal("the scheduler goes on without sessions")
		}
	}
}

// TestHeartbeatsOfAVirtualNodeNeedNoRealTime: with nodes in one process it beats in the time of testing/synctest.
func TestHeartbeatsOfAVirtualNodeNeedNoRealTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := heartbeatScheduler{virtual: true}
		ping, leave, err := p.join(&newSilence(24 * time.Hour).failureDetector)
		if err != nil {
			t.Fatal(err)
		}
		defer leave()
		begun := time.Now()
		for range 28_800 {
			<-ping
		}
		if took := time.Since(begun).Round(time.Second); took != time.Hour {
			t.Errorf("28,800 beats took %v, want an hour", took)
		}
	})
}
