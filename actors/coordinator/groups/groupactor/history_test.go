package groupactor

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// step ends a turn, lets time pass and returns the causes so far.
func (s *scene) step(pause time.Duration) (causes []evidence.Cause) {
	s.commit(protocol.None)
	s.core.noteRebalances(s.now)
	s.now = s.now.Add(pause)
	s.core.tick(s.now)
	s.commit(protocol.None)
	s.core.noteRebalances(s.now)
	for _, r := range s.core.describeHistory(s.now).Rebalances {
		causes = append(causes, r.Cause)
	}
	return causes
}

func TestTheCausesOfRebalancesAreKeptWithinABound(t *testing.T) {
	s := newScene(t)
	s.ask(heartbeatOf("a", 0))
	s.step(0)
	s.ask(heartbeatOf("a", membership.Leaving))
	s.step(0)
	s.ask(heartbeatOf("b", 0))
	want := []evidence.Cause{evidence.Joined, evidence.Left, evidence.Joined, evidence.SessionTimeout}
	if got := s.step(time.Minute); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for range membership.MaxCauses {
		s.ask(heartbeatOf("c", 0))
		s.step(time.Minute)
	}
	kept := s.core.describeHistory(s.now).Rebalances
	if len(kept) != membership.MaxCauses || kept[0].Name != "c" || kept[0].ID != "c" || kept[len(kept)-1].Age != 0 {
		t.Errorf("got %+v", kept)
	}
}

func TestAClassicMemberThatDoesNotSyncIsAwaitedAndThenRemoved(t *testing.T) {
	s := newScene(t)
	join := joinOf("")
	join.RebalanceTimeoutMillis = 7000
	s.ask(join)
	s.step(settings.Classic.InitialDelay)
	if got := s.core.describeHistory(s.now).Awaited; len(got) != 1 || got[0].ID != "c" {
		t.Errorf("got %+v, want the leader", got)
	}
	want := []evidence.Cause{evidence.Joined, evidence.RebalanceTimeout}
	if got := s.step(8 * time.Second); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheIntervalOfAMemberIsKnownFromItsFirstCommit(t *testing.T) {
	const short, long = 5 * time.Second, time.Minute
	for name, test := range map[string]struct {
		commits commits
		want    time.Duration
	}{
		"the first commit":         {commits{gaps: [2]time.Duration{0, long}, count: 1}, long},
		"an early first commit":    {commits{gaps: [2]time.Duration{short, long}, count: 2}, long},
		"a time without records":   {commits{gaps: [2]time.Duration{short, long}, count: 3}, short},
		"two moves of an operator": {commits{gaps: [2]time.Duration{0, long}, count: 2, by: &evidence.Client{}}, 0},
	} {
		if got := test.commits.interval(); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
