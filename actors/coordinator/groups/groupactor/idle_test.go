package groupactor

import (
	"maps"
	"reflect"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// leftGroups makes a group of each type that has committed an offset. Its member leaves when leave is called.
var leftGroups = map[string]func(t *testing.T, retention time.Duration) (s *scene, leave func()){
	"offsets only": func(t *testing.T, retention time.Duration) (*scene, func()) {
		s := newScene(t)
		s.ask(commitOf(7, ""))
		return s, func() {
			s.commit(protocol.None)
			s.commitAs("", -1, retention)
		}
	},
	"classic": func(t *testing.T, retention time.Duration) (*scene, func()) {
		s := newScene(t)
		id := s.joinAlone("orders")
		s.commitAs(id, 1, retention)
		return s, func() { s.leaveClassic(id) }
	},
	"consumer": func(t *testing.T, retention time.Duration) (*scene, func()) {
		s, topics := newScene(t), newCluster(t)
		topics.create("orders", 3)
		s.core.settings.Image = func() *image.Image { return topics.image }
		s.ask(heartbeatOf("m1", 0))
		s.commit(protocol.None)
		s.commitAs("m1", firstEpoch, retention)
		return s, func() {
			s.ask(heartbeatOf("m1", -1))
			s.commit(protocol.None)
		}
	},
	"streams": func(t *testing.T, retention time.Duration) (*scene, func()) {
		s, _ := newShares(t)
		s.commitAs("a", s.beatStreams(0).MemberEpoch, retention)
		return s, func() { s.beatStreams(-1) }
	},
}

func TestAnIdleGroupContinuesWhereItsActorEnded(t *testing.T) {
	for name, begin := range leftGroups {
		for retention, kept := range map[time.Duration]time.Duration{-1: day, time.Hour: time.Hour} {
			t.Run(name+"/"+kept.String(), func(t *testing.T) {
				s, leave := begin(t, retention)
				if s.core.idle() != nil {
					t.Fatal("a group with a member or an open write is idle")
				}
				s.now = s.now.Add(time.Minute)
				leave()
				before, idle := s.core, s.core.idle()
				if idle == nil {
					t.Fatal("the group is not idle")
				}
				if idle.Expires(s.now.Add(kept-time.Second), day) || !idle.Expires(s.now.Add(kept), day) {
					t.Errorf("the idle group does not expire after %v", kept)
				}
				state := idle.State()
				if !reflect.DeepEqual(state.EpochRecords, s.log.EpochRecords) {
					t.Errorf("got the records %v, want those of the log, %v", state.EpochRecords, s.log.EpochRecords)
				}
				var err error
				if s.core, err = newCore("g", before.settings, state, s.now.Add(time.Minute)); err != nil {
					t.Fatal(err)
				}
				if got, want := s.core.summary(), before.summary(); got != want || idle.Summary != want ||
					!maps.Equal(maps.Collect(s.core.offsets.All()), maps.Collect(before.offsets.All())) {
					t.Errorf("got %+v, want %+v with the same offsets", got, want)
				}
				s.keepsFor(kept)
			})
		}
	}
}

func TestAGroupWithAnOpenTransactionIsNotIdle(t *testing.T) {
	s := newScene(t)
	commit := commitOf(7, "")
	commit.Transaction = &Transaction{ProducerID: 1}
	s.ask(commit)
	if s.commit(protocol.None); s.core.idle() != nil {
		t.Error("the group is idle, and would miss the marker")
	}
	if s.core.endTransaction(EndTransaction{ProducerID: 1, Commit: true, Offset: 1}); s.core.idle() == nil {
		t.Error("the group is not idle after the marker")
	}
}
