package group

import (
	"maps"
	"slices"
	"testing"
)

func TestRoundRobinOwesNothingToANodeThatWasAway(t *testing.T) {
	var turns RoundRobin
	nodeOf := func(replica uint64) int32 { return int32(replica) }
	for range 100 {
		turns.choose([]uint64{2}, nodeOf)
	}
	var got []uint64
	for range 6 {
		got = append(got, turns.choose([]uint64{2, 3, 4}, nodeOf))
	}
	if want := []uint64{3, 4, 2, 3, 4, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCampaignOrderSpreadsGroupsOfAnyStride(t *testing.T) {
	for stride := uint64(1); stride <= 12; stride++ {
		for first := range uint64(100) {
			wins := map[uint64]int{}
			for i := range uint64(20) {
				wins[campaignOrder(first+i*stride, []uint64{1, 2, 3}, 3)[1]]++
			}
			if wins[1] < 6 || wins[2] < 6 {
				t.Fatalf("stride %d from group %d: got %v, want 6 to 14 for each", stride, first, wins)
			}
		}
	}
}

func TestLeadersThatAreRemovedTakeTurns(t *testing.T) {
	turns, got := new(RoundRobin), map[uint64]int{}
	for range 4 {
		g := newGrowingGroup(t, 3, 0)
		g.leader.core.transfer.successors = turns
		g.setWant(Want{Voters: []uint64{2, 3}})
		g.pass(electionTicks)
		got[g.replica(2).core.raft.leader]++
	}
	if want := map[uint64]int{2: 2, 3: 2}; !maps.Equal(got, want) {
		t.Errorf("got the leaders %v, want %v", got, want)
	}
}

func TestNodeInMaintenanceIsTheLastResort(t *testing.T) {
	for name, test := range map[string]struct {
		maintenance []int32
		do          func(*Core)
		want        uint64
	}{
		"shutdown":                  {[]int32{2}, (*Core).Resign, 3},
		"shutdown without a choice": {[]int32{2, 3}, (*Core).Resign, 2},
		"transfer":                  {[]int32{2}, func(c *Core) { c.Transfer(Transfer{}) }, 3},
		"transfer without a choice": {[]int32{2, 3}, func(c *Core) { c.Transfer(Transfer{}) }, 1},
		"transfer to that node":     {[]int32{2}, func(c *Core) { c.Transfer(Transfer{To: 2}) }, 1},
	} {
		g := newGrowingGroup(t, 3, 0)
		g.setWant(Want{Voters: upTo(3), Preferred: 2})
		g.leader.core.members.inMaintenance = func(node int32) bool { return slices.Contains(test.maintenance, node) }
		test.do(g.leader.core)
		g.leader.run()
		g.pass(electionTicks)
		if got := g.replica(3).core.raft.leader; got != test.want {
			t.Errorf("%s: got leader %d, want %d", name, got, test.want)
		}
	}
}
