package group

import (
	"slices"
	"testing"
)

func TestTargetAppliesOnlyInItsTermAndEpoch(t *testing.T) {
	g := newGrowingGroup(t, 3, 0)
	core := g.leader.core
	for _, test := range []struct {
		want   Want
		voters int
	}{
		{Want{Voters: upTo(2), Epoch: 7, Term: NoTerm}, 3},
		{Want{Voters: upTo(2), Epoch: 7, Term: core.raft.term - 1}, 3},
		{Want{Voters: upTo(2), Epoch: 6, Term: core.raft.term}, 3},
		{Want{Voters: upTo(2), Epoch: 7, Term: core.raft.term}, 2},
	} {
		g.setWant(test.want)
		g.pass(electionTicks + quiesceTicks)
		if !slices.Equal(core.members.Voters, upTo(test.voters)) || !core.quiescent() {
			t.Fatalf("%+v: want %d voters and a quiescent leader:\n%s", test.want, test.voters, g.describe())
		}
	}
}

// The members equal the new target only until the change for the old one commits.
func TestNewEpochIsAnnouncedAsChangingWhileAChangeIsUncommitted(t *testing.T) {
	g := newGrowingGroup(t, 3, 0)
	g.setWant(Want{Voters: upTo(4), Epoch: 1})
	g.leader.core.Want(Want{Voters: upTo(3), Epoch: 2})
	got := g.leader.core.Effects().Members
	if len(got) != 1 || got[0].Epoch != 2 || !got[0].Changing || len(got[0].Learners) > 0 {
		t.Errorf("got %+v, want epoch 2, the old members, and a change in progress", got)
	}
}
