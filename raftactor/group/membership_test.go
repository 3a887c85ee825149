package group

import (
	"errors"
	"slices"
	"testing"
)

// TestProposalsWaitForAChangeOfTheMembers: a removed replica must have nothing that those who stay may lose.
func TestProposalsWaitForAChangeOfTheMembers(t *testing.T) {
	g := newGrowingGroup(t, 3, 0)
	c, leader := g.cluster, g.leader
	c.want = Want{Voters: []uint64{leader.id}}
	g.setWant(c.want)
	for !leader.core.reconfiguration.changing() {
		if !g.event() {
			t.Fatal("no change is under way")
		}
	}
	last := leader.core.log.last
	c.token++
	c.open[c.token] = "held"
	leader.core.Propose([]Propose{{Request: "held", Token: c.token}})
	leader.run()
	c.collect(leader)
	if leader.core.log.last != last {
		t.Fatalf("got entry %d after the change at %d, want none before that is committed", leader.core.log.last, last)
	}
	c.heal()
	c.verify()
	if _, taken := c.acked["held"]; !taken {
		t.Fatalf("got %v, want the proposal to be taken after the change", c.counts)
	}
}

// TestChangeThatIsDoneOutlivesALossOfPower: removed replicas are deleted when the leader says that the change is
// done. If all others lose power then, they have to know the change without them.
func TestChangeThatIsDoneOutlivesALossOfPower(t *testing.T) {
	for stay := 1; stay <= 2; stay++ {
		c := newCluster(t, uint64(stay), 3)
		c.heal()
		i := slices.IndexFunc(c.replicas, func(r *replica) bool { return r.core.proposals.preparer != nil })
		leader := c.replicas[i]
		var left []*replica
		c.want = Want{}
		for n := range stay {
			left = append(left, c.replicas[(i+n)%len(c.replicas)])
			c.want.Voters = append(c.want.Voters, left[n].id)
		}
		slices.Sort(c.want.Voters)
		leader.core.Want(Want{Voters: c.want.Voters})
		leader.core.Tick()
		leader.run()
		done := func() bool { return !leader.members.Changing && slices.Equal(leader.members.Voters, c.want.Voters) }
		for step := 0; !done(); step++ { // a message, an append or an entry at a time
			if step > 10_000 {
				t.Fatalf("the change is not done:\n%s", c.describe())
			}
			r := c.replicas[step%len(c.replicas)]
			switch c.collect(r); {
			case done():
			case len(r.disk.flying) > 0:
				r.appended()
			case len(r.applies) > 0:
				r.apply()
			case len(r.fetches) > 0:
				c.fetch(r)
			default:
				c.deliver()
			}
		}
		c.network = nil
		for _, r := range left {
			r.die(errors.New("power loss"))
			r.disk.flying = nil
		}
		for _, r := range left {
			c.boot(r)
		}
		leads := func(r *replica) bool { return r.core.proposals.preparer != nil }
		for tick := 0; !slices.ContainsFunc(left, leads); tick++ {
			if tick > 20*electionTicks {
				t.Fatalf("nobody leads the %d that stay:\n%s", stay, c.describe())
			}
			for _, r := range left {
				r.core.Tick()
				r.run()
				c.collect(r)
			}
			for len(c.network) > 0 {
				if !slices.Contains(c.want.Voters, c.network[0].GetTo()) {
					c.network = c.network[1:]
					continue
				}
				c.deliver()
				for _, r := range left {
					r.storage()
					c.collect(r)
				}
			}
			for _, r := range left {
				r.storage()
				c.collect(r)
			}
		}
	}
}

// A learner has everything, but its node counts as down by the time that the leader hears of it. When the node is back,
// the greeting is lost, since the learner has not been started yet. A learner never stands for election, so nobody else
// would wake a leader that sleeps.
func TestLeaderStaysAwakeForALearnerThatIsBack(t *testing.T) {
	c := newCluster(t, 1, 4)
	c.heal()
	leader := c.replicas[slices.IndexFunc(c.replicas, func(r *replica) bool { return r.core.proposals.preparer != nil })]
	learner := c.replica(4)
	rest := func() {
		for range 2 * electionTicks {
			for _, r := range c.replicas {
				r.tick()
			}
			c.drain()
		}
	}
	c.changeLink(leader, learner) // what they send still arrives
	c.want = Want{Voters: []uint64{1, 2, 3, 4}}
	leader.core.Want(c.want)
	leader.run()
	rest()
	if leader.core.quiescence.awake || leader.core.retention.peersMatch(true) != leader.core.log.last || leader.core.members.votes(4) {
		t.Fatalf("want a leader that sleeps beside a learner that has everything:\n%s", c.describe())
	}
	c.changeLink(leader, learner)
	c.network = nil
	rest()
	if !c.settled() || leader.core.quiescence.awake {
		t.Fatalf("got awake %t, want four voters that sleep:\n%s", leader.core.quiescence.awake, c.describe())
	}
}
