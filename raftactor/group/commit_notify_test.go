package group

import (
	"fmt"
	"strings"
	"testing"
)

// TestCommitsGoAlongWithEntries: a group that commits often tells its followers with the next entries, or the next
// tick, unless somebody waits for them.
func TestCommitsGoAlongWithEntries(t *testing.T) {
	const proposals = 3 * maxCommitTurns
	for _, prompt := range []bool{false, true} {
		s := &script{replicas: map[uint64]*replica{}, leaders: map[uint64]uint64{}, voters: []uint64{1, 2, 3}}
		for _, id := range s.voters {
			s.replicas[id] = &replica{id: id, leaders: s.leaders, trace: &s.trace, passive: true}
			s.boot(s.replicas[id])
			s.replicas[id].core.commitNotifier.prompt = prompt
		}
		leader := s.replicas[1].core
		leader.Campaign()
		s.replicas[1].run()
		s.settle()
		s.trace.Reset()
		for i := range proposals {
			leader.Propose([]Propose{{Request: fmt.Sprint(i), Token: uint64(i)}})
			s.replicas[1].run()
			s.settle()
		}
		withoutData := 0
		for line := range strings.Lines(s.trace.String()) {
			if strings.HasPrefix(line, "send: 1->") && strings.Contains(line, "MsgApp ") && !strings.Contains(line, `"`) {
				withoutData++
			}
		}
		behind := leader.last - s.replicas[2].core.applied
		switch {
		case prompt && (withoutData < 2*proposals || behind != 0):
			t.Errorf("told at once: got %d messages for %d commits, a follower %d behind", withoutData, proposals, behind)
		case !prompt && (withoutData > 2*maxCommitTurns || behind != 1):
			t.Errorf("got %d messages for %d commits, want at most %d; a follower is %d behind, want 1",
				withoutData, proposals, 2*maxCommitTurns, behind)
		}
		if leader.quiescent() && !prompt {
			t.Error("the group sleeps, and its followers know of no commit")
		}
		leader.Tick()
		s.replicas[1].run()
		s.settle()
		for _, r := range s.replicas {
			if r.core.applied != leader.last {
				t.Errorf("after a tick replica %d has applied %d of %d", r.id, r.core.applied, leader.last)
			}
		}
	}
}
