package group

import (
	"fmt"
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// growingGroup is a group with learners that have caught up, which a test advances one event at a time.
type growingGroup struct {
	*cluster
	leader *replica
	silent map[uint64]bool // replicas that neither receive nor send, although their nodes can be reached
}

// newGrowingGroup returns a group that is led by replica 1. The learners have the ids after those of the
// voters.
func newGrowingGroup(t *testing.T, voters, learners int) *growingGroup {
	ids := upTo(voters + learners)
	g := &growingGroup{cluster: newClusterOf(t, 1, ids, ids[:voters]), silent: map[uint64]bool{}}
	g.heal()
	g.leader = g.replicas[slices.IndexFunc(g.replicas, func(r *replica) bool { return r.core.proposals.preparer != nil })]
	if g.leader.id != 1 {
		g.leader.core.Transfer(Transfer{To: 1})
		g.leader.run()
		g.leader = g.replica(1)
		g.pass(electionTicks)
	}
	g.setWant(Want{Voters: ids[:voters], Learners: ids[voters:]})
	g.pass(3 * isrSampleTicks)
	if !slices.Equal(g.leader.core.isr.ids, ids) {
		t.Fatalf("want replica 1 to lead with all others in sync:\n%s", g.describe())
	}
	return g
}

func upTo(last int) (ids []uint64) {
	for id := range uint64(last) {
		ids = append(ids, id+1)
	}
	return ids
}

// setWant tells all replicas the wanted membership, and lets the leader take its first step.
func (g *growingGroup) setWant(w Want) {
	for _, r := range g.replicas {
		r.core.Want(w)
		r.run()
	}
	g.leader.tick()
}

// event completes one append, apply, fetch or delivery. It returns false if there is none.
func (g *growingGroup) event() bool {
	for _, r := range g.replicas {
		if g.silent[r.id] {
			continue
		}
		switch g.collect(r); {
		case len(r.disk.flying) > 0:
			r.appended()
		case len(r.applies) > 0:
			r.apply()
		case len(r.fetches) > 0:
			g.fetch(r)
		default:
			continue
		}
		return true
	}
	g.network = slices.DeleteFunc(g.network, func(m *raftpb.Message) bool { return g.silent[m.GetTo()] })
	if len(g.network) == 0 {
		return false
	}
	g.deliver()
	return true
}

// pass lets ticks pass, and completes all events before and after each one.
func (g *growingGroup) pass(ticks int) {
	for tick := 0; ; tick++ {
		for g.event() {
		}
		if tick == ticks {
			return
		}
		for _, r := range g.replicas {
			if !g.silent[r.id] {
				r.tick()
			}
		}
	}
}

// commits reports whether the group still commits a proposal once the leader has had time for all changes.
func (g *growingGroup) commits() bool {
	g.pass(5 * electionTicks)
	g.token++
	request := fmt.Sprint("p", g.token)
	g.open[g.token] = request
	for _, r := range g.replicas {
		if r.core.proposals.preparer != nil && !g.silent[r.id] {
			g.leader = r
		}
	}
	g.leader.core.Propose([]Propose{{Request: request, Token: g.token}})
	g.leader.run()
	g.pass(electionTicks)
	_, committed := g.acked[request]
	return committed
}

// expect fails the test unless the group commits with these voters.
func (g *growingGroup) expect(voters ...uint64) {
	g.t.Helper()
	if !g.commits() || !slices.Equal(g.leader.core.members.allVoters(), voters) {
		g.t.Fatalf("want a group that commits with the voters %v:\n%s", voters, g.describe())
	}
}

// The leader knows of each of these replicas that it has the whole log, and can reach its node.
func TestVotersDoNotChangeToAMajorityThatIsLost(t *testing.T) {
	for _, test := range []struct {
		name             string
		voters, learners int
		want, lost       []uint64
	}{
		{"one grows to two", 1, 1, []uint64{1, 2}, []uint64{2}},
		{"one grows to three", 1, 2, []uint64{1, 2, 3}, []uint64{2, 3}},
		{"one moves", 1, 1, []uint64{2}, []uint64{2}},
		{"three grow to four", 3, 1, []uint64{1, 2, 3, 4}, []uint64{3, 4}},
		{"two of three are replaced", 3, 2, []uint64{1, 4, 5}, []uint64{4, 5}},
		{"three shrink to two", 3, 0, []uint64{1, 2}, []uint64{2}},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := newGrowingGroup(t, test.voters, test.learners)
			for _, id := range test.lost {
				g.silent[id] = true
			}
			g.setWant(Want{Voters: test.want})
			g.expect(upTo(test.voters)...)
			clear(g.silent) // the replicas were only slow
			g.expect(test.want...)
		})
	}
}

// The last learner loses its disk after each number of events in turn, before and after the proposal.
func TestLearnerMayLoseItsDiskAtAnyMomentOfItsPromotion(t *testing.T) {
	for _, test := range []struct {
		name             string
		voters, learners int
		silent           uint64 // a replica that is silent throughout; 0: none
	}{
		{"one grows to three", 1, 2, 0},
		{"one grows to three of which one is silent", 1, 2, 2},
		{"two grow to three", 2, 1, 0},
		{"three grow to four", 3, 1, 0},
		{"three of which one is silent grow to four", 3, 1, 3},
		{"three of which one is silent grow to five", 3, 2, 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			all := upTo(test.voters + test.learners)
			for events, more := 0, true; more; events++ {
				g := newGrowingGroup(t, test.voters, test.learners)
				g.silent[test.silent] = true
				g.setWant(Want{Voters: all})
				for range events {
					more = g.event()
				}
				g.silent[all[len(all)-1]] = true
				if !g.commits() {
					t.Fatalf("the group stops if the disk is lost after %d events:\n%s", events, g.describe())
				}
			}
		})
	}
}

// Two voters need each other. The group stops exactly if the learner's acknowledgement of the probe was sent.
func TestSecondVoterIsNeededOnceItHasAcknowledgedTheProbe(t *testing.T) {
	for events, more := 0, true; more; events++ {
		g := newGrowingGroup(t, 1, 1)
		probe := g.leader.core.log.last + 1
		g.setWant(Want{Voters: []uint64{1, 2}})
		for range events {
			more = g.event()
		}
		g.collect(g.replica(2))
		g.silent[2] = true
		acknowledged := g.replica(2).core.log.tail.Last() >= probe
		if commits := g.commits(); commits == acknowledged {
			t.Fatalf("after %d events: probe acknowledged %t, group commits %t:\n%s",
				events, acknowledged, commits, g.describe())
		}
	}
}

// Learner 2 acknowledges the probe, and its node comes back without it before learner 3 does.
func TestAcknowledgementOfAProbeEndsWithTheLink(t *testing.T) {
	g := newGrowingGroup(t, 1, 2)
	g.silent[3] = true
	g.setWant(Want{Voters: []uint64{1, 2, 3}})
	g.pass(0)
	g.silent[2] = true
	for range 2 {
		g.changeLink(g.leader, g.replica(2))
	}
	g.silent[3] = false
	g.expect(1)
}

// A voter can leave while another one is down, although the majority then needs its successor.
func TestVoterIsReplacedWhileAnotherIsDown(t *testing.T) {
	g := newGrowingGroup(t, 3, 1)
	g.silent[2] = true
	g.setWant(Want{Voters: []uint64{1, 2, 4}})
	g.expect(1, 2, 4)
}

// A second voter is a second copy of all that is acknowledged. A fourth one only adds a vote that is needed.
func TestOnlyASingleVoterGrowsToAnEvenNumberWhileANodeIsDown(t *testing.T) {
	for _, test := range []struct {
		voters, learners int
		meanwhile        []uint64
	}{{1, 2, []uint64{1, 2}}, {3, 1, []uint64{1, 2, 3}}} {
		g, all := newGrowingGroup(t, test.voters, test.learners), upTo(test.voters+test.learners)
		g.silent[3] = true
		g.changeLink(g.leader, g.replica(3))
		g.setWant(Want{Voters: all})
		g.expect(test.meanwhile...)
		g.silent[3] = false
		g.changeLink(g.leader, g.replica(3))
		g.expect(all...)
	}
}

// Learner 2 waits for learner 3 in an idle group. Once node 3 is down, the leader must not sleep on the promotion.
func TestLearnerIsPromotedWhenTheOtherOneGoesDownInAnIdleGroup(t *testing.T) {
	g := newGrowingGroup(t, 1, 2)
	g.silent[3] = true
	g.setWant(Want{Voters: []uint64{1, 2, 3}})
	g.pass(5 * electionTicks)
	g.changeLink(g.leader, g.replica(3))
	g.pass(5 * electionTicks)
	if got := g.leader.core.members.allVoters(); !slices.Equal(got, []uint64{1, 2}) {
		t.Fatalf("got the voters %v without a write, want 1 and 2:\n%s", got, g.describe())
	}
}
