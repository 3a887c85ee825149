package group

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"weak"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
)

// threeOn returns a group that replica 1 leads, whose first replicas have these budgets.
func threeOn(t *testing.T, budgets ...*TailBudget) *cluster {
	c := newCluster(t, 1, 3)
	c.chaos = false
	for i, budget := range budgets {
		c.replicas[i].tails = budget
		c.crash(c.replicas[i])
	}
	c.replica(1).core.raft.campaign()
	c.replica(1).run()
	c.heal()
	if c.replica(1).core.proposals.preparer == nil {
		t.Fatalf("replica 1 does not lead:\n%s", c.describe())
	}
	return c
}

// write has replica 1 propose entries of about a size, one after the other.
func (c *cluster) write(entries, size int) {
	for range entries {
		c.token++
		c.open[c.token] = "wait"
		c.replica(1).core.Propose([]Propose{{Request: strings.Repeat("x", size), Token: c.token}})
		c.replica(1).run()
		c.flow()
	}
}

// flow finishes all work but fetches. Messages on links that are cut get lost.
func (c *cluster) flow() {
	for {
		for _, r := range c.replicas {
			r.storage()
			c.collect(r)
		}
		if len(c.network) == 0 {
			return
		}
		m := c.network[0]
		if c.counts[m.GetType().String()]++; m.GetTo() == c.deaf || c.cut[pair(int32(m.GetFrom()), int32(m.GetTo()))] {
			c.network, c.lost = c.network[1:], append(c.lost, m)
		} else {
			c.deliver()
		}
	}
}

// rest lets time pass until the leader sleeps.
func (c *cluster) rest() {
	c.elapse(3 * quiesceTicks)
	if c.replica(1).core.quiescence.awake {
		c.t.Fatalf("the leader stays awake:\n%s", c.describe())
	}
}

func TestManyGroupsStayWithinTheBudgetOfTheirNode(t *testing.T) {
	const limit = 1 << 20
	leaders, followers := NewTailBudget(limit), NewTailBudget(limit)
	var groups []*cluster
	for range 40 {
		groups = append(groups, threeOn(t, leaders, followers))
	}
	for _, c := range groups {
		c.write(40, 1000)
		if kept := c.replica(2).core.log.tail.Bytes(); kept < 39*1000 {
			t.Fatalf("a follower keeps %d bytes of young entries, want all", kept)
		}
		c.rest()
	}
	for i, budget := range []*TailBudget{leaders, followers} {
		if used, share := budget.Used(), int64(limit/logtail.ShareDivisor); used > share || used < share/2 {
			t.Errorf("node %d holds %d bytes, want nearly %d", i+1, used, share)
		}
		for _, c := range groups {
			c.replicas[i].die(errors.New("stopped"))
		}
		if budget.Used() != 0 || budget.Holders() != 0 {
			t.Errorf("got %d bytes in %d tails after the end, want none", budget.Used(), budget.Holders())
		}
	}
}

func TestLeaderKeepsWhatAPeerLacksWithinTheBudget(t *testing.T) {
	const limit = 64 << 10
	for entries, wantCopy := range map[int]bool{40: false, 80: true} {
		budget := NewTailBudget(limit)
		c := threeOn(t, budget)
		leader, late := c.replica(1), c.replica(3)
		c.changeLink(leader, late)
		c.changeLink(c.replica(2), late)
		c.write(entries, 1000)
		c.rest()
		if budget.Used() > limit {
			t.Errorf("%d entries: got %d bytes for an absent peer, want at most %d", entries, budget.Used(), limit)
		}
		c.heal()
		if copied := c.counts["fetch"] > 0; copied != wantCopy || len(late.machine.applied) != entries {
			t.Errorf("the peer has %d of %d entries; copied: %t, want %t",
				len(late.machine.applied), entries, copied, wantCopy)
		}
		if budget.Used() > limit/logtail.ShareDivisor {
			t.Errorf("%d entries: got %d bytes when the peer has all, want a share at most", entries, budget.Used())
		}
	}
}

func TestNodeFarBeyondItsBudgetKeepsNoOldEntries(t *testing.T) {
	budget := NewTailBudget(1 << 20)
	budget.Change(0, 3<<20) // of groups that sleep
	c := threeOn(t, budget)
	c.write(3, 100)
	c.rest()
	if kept := c.replica(1).core.log.tail.Bytes(); kept != 0 {
		t.Fatalf("got %d bytes, want none", kept)
	}
}

func TestReachablePeerIsNotHeldToTheShare(t *testing.T) {
	budget := NewTailBudget(1 << 20)
	budget.Change(0, 3<<20)
	c := threeOn(t, budget)
	leader := c.replica(1)
	has := leader.core.log.last
	c.deaf = 3
	for range 2 * quiesceTicks { // as long as a copy may take, in which replica 3 acknowledges nothing
		c.write(1, 10<<10)
		leader.tick()
	}
	if got := leader.core.log.tail.PrevIndex(); got > has {
		t.Fatalf("got entries from %d on, want all after %d, where the peer is", got+1, has)
	}
}

func TestNewLeaderHasTheLastEntriesOfASilentOne(t *testing.T) {
	c := threeOn(t, nil, NewTailBudget(64<<10))
	c.deaf = 3
	c.write(1, 64<<10)
	c.deaf = 1
	for range 2 * quiesceTicks {
		c.replica(2).tick()
		c.replica(2).core.Step(&raftpb.Message{ // of a leader before it, and late
			Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(3)), To: new(uint64(2)), Term: new(uint64(1)),
			Commit: new(c.replica(2).core.log.applied),
		})
	}
	c.changeLink(c.replica(1), c.replica(2))
	c.changeLink(c.replica(1), c.replica(3))
	for range 3 * electionTicks {
		c.replica(2).tick()
		c.replica(3).tick()
		c.flow()
	}
	if c.replica(2).core.proposals.preparer == nil || len(c.replica(3).fetches) > 0 {
		t.Fatalf("want replica 2 to lead, and 3 to follow without a copy:\n%s", c.describe())
	}
}

func TestFollowerCopiesOnlyLoadedEntries(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		c := threeOn(t)
		c.write(1, 100)
		if restarted {
			c.crash(c.replica(2))
		}
		kept := &c.replica(2).core.log.tail
		last := len(kept.All()) - 1
		before := &kept.All()[last].Data[0]
		c.rest()
		if copied := &kept.All()[last].Data[0] != before; copied != restarted {
			t.Errorf("restarted: %t, but the old entry was copied: %t", restarted, copied)
		}
	}
}

func TestOnlyAnEntryThatPinsMoreThanItselfIsCopied(t *testing.T) {
	const size = 1000
	for pins, isCopied := range map[int]bool{0: true, size + requestOverhead: false, 2 * size: true} {
		c := threeOn(t)
		c.token++
		c.open[c.token] = "wait"
		leader := c.replica(1)
		leader.core.Propose([]Propose{{Request: strings.Repeat("x", size), Token: c.token, Pins: pins}})
		leader.run()
		c.flow()
		data := func() *byte { return &leader.core.log.tail.All()[len(leader.core.log.tail.All())-1].Data[0] }
		before := data()
		if c.rest(); data() != before != isCopied {
			t.Errorf("an entry that pins %d bytes: want it copied: %t", pins, isCopied)
		}
	}
}

func TestOldEntryDoesNotHoldItsRequest(t *testing.T) {
	c := threeOn(t)
	c.write(1, 100)
	kept := &c.replica(1).core.log.tail
	last := len(kept.All()) - 1
	want := string(kept.All()[last].Data)

	request := make([]byte, 4<<20)
	whole := weak.Make(&request[0])
	kept.All()[last] = &raftpb.Entry{Term: kept.All()[last].Term, Index: new(kept.Last())}
	kept.All()[last].Data = request[:copy(request, want):len(want)]
	c.rest()
	runtime.GC()
	if whole.Value() != nil {
		t.Error("a sleeping group holds the whole request")
	}
	if got := kept.All()[last]; string(got.Data) != want || got.GetIndex() != kept.Last() {
		t.Errorf("got entry %v, want %q at %d", got, want, kept.Last())
	}
}

func TestClusterIsSafeWithHardlyAnyTail(t *testing.T) {
	seed := newSeed(t)
	for i := range uint64(6) {
		ids := []uint64{1, 2, 3, 4, 5}
		if i%2 == 1 {
			ids[2] = WitnessID(3)
		}
		c := newClusterOf(t, seed+i, ids, ids[:3])
		for _, r := range c.replicas {
			r.tails = NewTailBudget(int64(i/2) * 4 << 10)
			c.crash(r)
		}
		for range 20000 {
			c.step()
		}
		c.heal()
		c.verify()
		for _, r := range c.replicas {
			if got, want := r.tails.Used(), recount(&r.core.log.tail); got != want {
				t.Fatalf("the budget of replica %d counts %d bytes, its tail has %d", r.id, got, want)
			}
		}
	}
}
