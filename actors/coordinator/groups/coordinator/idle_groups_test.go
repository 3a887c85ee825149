package coordinator

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

const manyGroups = 10 * minEmpty

// abandon commits the offset n for each group n.
func (s *stage) abandon(to kit.Address) {
	s.t.Helper()
	for n := range int64(manyGroups) {
		s.group = fmt.Sprint("g", n)
		if code := s.commit(to, n); code != protocol.None {
			s.t.Fatalf("got %s, want the offset committed", code)
		}
	}
}

func (s *stage) actors() (names []string) {
	synctest.Wait()
	for _, parent := range s.broker.System.Tree() {
		if !strings.HasPrefix(parent.Name, "coordinator-") {
			continue
		}
		for _, node := range parent.Children {
			names = append(names, node.Name)
		}
	}
	return names
}

func (s *stage) expectListed(to kit.Address, want int) {
	s.t.Helper()
	listed, err := kit.Ask[Listed](s.t.Context(), s.broker.System, to, func(replyTo kit.Address) any { return List{ReplyTo: replyTo} })
	if err != nil || len(listed.Groups) != want {
		s.t.Errorf("got %d groups and %v, want %d groups", len(listed.Groups), err, want)
	}
}

func TestAbandonedGroupsKeepTheirOffsetsWithoutActors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		s.abandon(first)
		expectAll := func(to kit.Address, actors int) {
			t.Helper()
			if got := s.actors(); len(got) > actors {
				t.Errorf("got the actors %v, want at most %d", got, actors)
			}
			s.expectListed(to, manyGroups)
			for n := range int64(manyGroups) {
				if s.group = fmt.Sprint("g", n); s.committed(to) != n {
					t.Errorf("group %d has lost its offset", n)
				}
			}
		}
		expectAll(first, 2*minEmpty)
		expectAll(first, 2*minEmpty)
		if err := s.broker.System.StopAndWait(t.Context(), first); err != nil {
			t.Fatal(err)
		}
		second := s.coordinator()
		time.Sleep(time.Second)
		expectAll(second, 0)
	})
}

func TestGroupsThatCommitRegularlyKeepTheirActors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		to := s.coordinator()
		for range 3 {
			s.abandon(to)
			time.Sleep(regularWithin / 2)
		}
		if got := len(s.actors()); got != manyGroups {
			t.Errorf("got %d actors, want all %d", got, manyGroups)
		}
		if time.Sleep(regularWithin); len(s.actors()) != minEmpty {
			t.Errorf("got %v after the commits have ended, want %d actors", s.actors(), minEmpty)
		}
	})
}

func TestIdleGroupsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		to := s.coordinator()
		time.Sleep(time.Minute)
		s.abandon(to)
		time.Sleep(time.Hour) // The first cleanup comes a minute too early.
		s.expectListed(to, manyGroups)
		time.Sleep(time.Hour)
		s.expectListed(to, 0)
		if got := s.committed(s.coordinator()); got != -1 {
			t.Errorf("the log still has the offset %d", got)
		}
	})
}

func TestIdleGroupsForgetADeletedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		to := s.coordinator()
		s.abandon(to)
		to.Tell(groupactor.Forget{Topics: []string{place.Topic}})
		time.Sleep(time.Minute)
		s.expectListed(to, 0)
		s.group = "g0"
		if got := s.committed(s.coordinator()); got != -1 {
			t.Errorf("the log still has the offset %d", got)
		}
	})
}

// The state in a Retired is outdated by any request that the coordinator has forwarded after its Retire.
func TestAGroupThatGotARequestMeanwhileKeepsItsActor(t *testing.T) {
	actor := kit.AddressFor("consumers-g.1", func(any) {})
	handle := &groupHandle{group: "g", name: actor.Name(), address: actor}
	a := &Actor{groups: map[string]*groupHandle{"g": handle}, names: map[string]*groupHandle{handle.name: handle}}
	retired := groupactor.Retired{Group: actor, Token: handle.changes}
	handle.forward(time.Time{}, groupactor.Ask{Body: groupactor.Commit{}})
	if a.onRetired(nil, retired); a.groups["g"] != handle {
		t.Error("the commit is lost with the actor")
	}
}

func TestInspectingIdleGroupsRetiresNoGroupThatWasUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		to := s.coordinator()
		s.abandon(to)
		time.Sleep(sweepEvery)
		s.group = "used"
		s.commit(to, 1)
		for n := range manyGroups {
			time.Sleep(time.Millisecond)
			s.group = fmt.Sprint("g", n)
			s.ask(to, groupactor.Describe{})
		}
		if got := s.actors(); !strings.Contains(fmt.Sprint(got), "consumers-used.") {
			t.Errorf("got the actors %v, want the group with a history among them", got)
		}
	})
}
