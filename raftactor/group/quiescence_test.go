package group

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// quiescentThree returns a quiescent group that replica 1 leads, with all counts at zero.
func quiescentThree(t *testing.T) *cluster { return quiescentGroup(t, 1, 2, 3) }

func quiescentGroup(t *testing.T, voters ...uint64) *cluster {
	c := newClusterOf(t, 1, voters, voters)
	c.chaos = false
	c.replica(1).core.raft.campaign()
	c.replica(1).run()
	c.heal()
	c.write(1, 10)
	c.rest()
	clear(c.counts)
	for _, r := range c.replicas {
		r.ticks = 0
	}
	return c
}

// elapse lets ticks pass.
func (c *cluster) elapse(ticks int) {
	for range ticks {
		for _, r := range c.replicas {
			r.tick()
		}
		c.flow()
	}
}

// within lets ticks pass until a condition holds, and fails unless that takes from least to most of them.
func (c *cluster) within(least, most int, what string, holds func() bool) {
	c.t.Helper()
	ticks := 0
	for ; !holds() && ticks <= most; ticks++ {
		c.elapse(1)
	}
	if ticks < least || ticks > most {
		c.t.Fatalf("%s: got %d ticks, want %d to %d:\n%s", what, ticks, least, most, c.describe())
	}
}

// sent returns how many messages of a kind flow has seen.
func (c *cluster) sent(kind raftpb.MessageType) int { return c.counts[kind.String()] }

func (c *cluster) wantAllApplied() {
	c.t.Helper()
	for _, r := range c.replicas {
		if r.core.log.applied != c.replica(1).core.log.last {
			c.t.Fatalf("replica %d has not applied everything:\n%s", r.id, c.describe())
		}
	}
}

func TestBusyGroupGetsNoTicks(t *testing.T) {
	for name, third := range map[string]uint64{"three": 3, "a witness": WitnessID(3), "a node is down": 3} {
		c := quiescentGroup(t, 1, 2, third)
		replicas := c.replicas
		if name == "a node is down" {
			c.changeLink(c.replica(1), c.replica(3))
			c.changeLink(c.replica(2), c.replica(3))
			replicas = replicas[:2]
		}
		for range 10 * electionTicks {
			c.write(1, 10)
			c.elapse(1)
		}
		for _, r := range replicas {
			if r.ticks > 0 || c.sent(raftpb.MsgHeartbeat) > 0 || r.core.retention.old+2*ageTicks+2 < r.core.log.last {
				t.Errorf("%s: replica %d got %d ticks, and its entries are old up to %d of %d; messages: %v",
					name, r.id, r.ticks, r.core.retention.old, r.core.log.last, c.counts)
			}
		}
		c.rest()
		for _, r := range replicas {
			if r.core.Due() != 0 || r.core.log.applied != c.replica(1).core.log.last {
				t.Errorf("%s: replica %d is not done, and has the timer %d:\n%s", name, r.id, r.core.Due(), c.describe())
			}
		}
	}
}

func TestAppendThatIsLostSilentlyIsRepeated(t *testing.T) {
	for _, third := range []uint64{3, WitnessID(3)} {
		c := quiescentGroup(t, 1, 2, third)
		c.deaf = third
		c.write(1, 10)
		c.deaf = 0
		c.within(1, leaderWaitTicks+1, "the follower has the entry", func() bool {
			return c.replica(third).core.log.applied == c.replica(1).core.log.last
		})
		c.rest()
	}
}

func TestCommitThatIsLostIsAskedFor(t *testing.T) {
	c := quiescentThree(t)
	leader := c.replica(1)
	c.open[1] = "wait"
	leader.core.Propose([]Propose{{Request: "x", Token: 1}})
	leader.run()
	leader.storage()
	for _, m := range leader.outbox {
		c.replica(m.GetTo()).step(m)
		c.replica(m.GetTo()).run()
	}
	leader.outbox = nil
	c.deaf = 3
	c.flow()
	c.deaf = 0
	term := leader.core.raft.term
	c.within(followerWaitTicks, electionTicks-1, "the follower has applied the entry", func() bool {
		return c.replica(3).core.log.applied == leader.core.log.last
	})
	if c.rest(); leader.core.raft.term != term || c.sent(raftpb.MsgPreVote) > 0 {
		t.Errorf("got an election: %v", c.counts)
	}
}

// Each phase of the samples and of raft's clock is tried, in a group that stays busy and in one that does
// not.
func eachPhase(t *testing.T, third uint64, test func(c *cluster, traffic func())) {
	for phase := range 2 * electionTicks {
		c := quiescentGroup(t, 1, 2, third)
		for range phase / 2 {
			c.replica(1).core.Tick()
			c.replica(1).run()
			c.flow()
		}
		test(c, func() { c.write(phase%2, 10) })
	}
}

func TestSilentFollowerLeavesTheISRWithinTwoSeconds(t *testing.T) {
	for _, third := range []uint64{3, WitnessID(3)} {
		eachPhase(t, third, func(c *cluster, traffic func()) {
			leader := c.replica(1).core
			c.deaf = 2
			c.write(1, 10)
			written := leader.log.last
			c.within(isrSampleTicks, 2*isrSampleTicks, "the entry is committed without the follower", func() bool {
				traffic()
				return !leader.isr.has(2) && leader.log.applied >= written
			})
			c.deaf = 0
			c.within(0, heartbeatTicks, "the follower is back", func() bool { return leader.isr.has(2) })
		})
	}
}

func TestLateAcknowledgementDoesNotRestartTheLagCheck(t *testing.T) {
	for late := range leaderWaitTicks + isrSampleTicks - 1 {
		c := quiescentThree(t)
		leader := c.replica(1)
		c.deaf = 2
		c.write(2, 10)
		c.elapse(late)
		leader.step(&raftpb.Message{
			Type: raftpb.MsgAppResp.Enum(), From: new(uint64(2)), To: new(uint64(1)), Term: new(leader.core.raft.term),
			Index: new(leader.core.log.last - 1), Vote: withoutReaders,
		})
		leader.run()
		c.within(max(0, isrSampleTicks-late), 2*isrSampleTicks-late, "the follower has left the ISR", func() bool {
			return !leader.core.isr.has(2)
		})
	}
}

func TestLeaderThatHearsNobodyIsReplacedWithinTwoSeconds(t *testing.T) {
	eachPhase(t, 3, func(c *cluster, traffic func()) {
		leader := c.replica(1).core
		c.deaf = 1
		c.write(1, 10)
		c.within(electionTicks, 2*electionTicks, "the leader steps down", func() bool {
			traffic()
			return !leader.raft.leading
		})
	})
}

func TestFollowersWithUncommittedEntriesGiveUpOnAHungLeader(t *testing.T) {
	c := quiescentThree(t)
	c.deaf = 1
	c.write(1, 10)
	for ticks := 1; c.replica(2).core.raft.leader == 1 && c.replica(3).core.raft.leader == 1; ticks++ {
		if ticks > 2*electionTicks {
			t.Fatalf("both still follow:\n%s", c.describe())
		}
		c.replica(2).tick()
		c.replica(3).tick()
		c.flow()
	}
}

func TestAnIdleGroupOfOneTrimsItsSilentApply(t *testing.T) {
	c := newClusterOf(t, 1, []uint64{1}, []uint64{1})
	c.rest()
	leader := c.replica(1)
	leader.silent = true
	if c.write(1, 10); leader.core.log.applied == leader.core.log.last || leader.core.Due() == 0 || len(c.open) > 0 {
		t.Fatalf("want an answer, and a timer in place of the confirmation:\n%s", c.describe())
	}
	c.elapse(idleWorkTicks)
	if leader.core.log.tail.Bytes() != 0 || leader.core.proposals.pending != (load{}) || leader.core.Due() != 0 {
		t.Errorf("the idle leader is not done:\n%s", c.describe())
	}
	leader.core.proposals.pinsMuch = true
	if c.write(1, 10); leader.core.log.tail.Bytes() != 0 || leader.core.proposals.pinsMuch {
		t.Errorf("a part of a large request is kept:\n%s", c.describe())
	}
}

func TestOnlyOneSmallApplyIsSilent(t *testing.T) {
	c := quiescentThree(t)
	leader := c.replica(1)
	leader.silent, c.deaf = true, 3 // A second acknowledgement would give the leader another turn.
	for _, test := range []struct{ size, unknown int }{{10, 1}, {maxSilentBytes, 0}, {10, 1}} {
		c.write(1, test.size)
		if got := int(leader.core.log.last - leader.core.log.applied); got != test.unknown || len(c.open) > 0 {
			t.Errorf("%d bytes: got %d entries not known to be applied, want %d; unanswered: %v",
				test.size, got, test.unknown, c.open)
		}
	}
	if leader.core.Due() == 0 || leader.core.mayApplySilently() {
		t.Error("want a timer for the entry, and that the next Apply is confirmed")
	}
	c.deaf = 0
	c.elapse(leaderWaitTicks)
	c.rest()
	if leader.core.retention.old != leader.core.log.last || leader.core.proposals.pending != (load{}) || leader.core.Due() != 0 {
		t.Errorf("the idle leader is not done:\n%s", c.describe())
	}
}
