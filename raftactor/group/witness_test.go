package group

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// TestClusterWithWitnessesIsSafeUnderChaos has two replicas with a witness most of the time, and after each step
// checks what a witness may know.
func TestClusterWithWitnessesIsSafeUnderChaos(t *testing.T) {
	seed := newSeed(t)
	runs, steps := 24, 20000
	if testing.Short() {
		runs = 4
	}
	for i := range runs {
		ids := []uint64{1, 2, 3, WitnessID(4), WitnessID(5)}
		initialVoters := []uint64{1, 2, WitnessID(4)}
		if i%2 == 0 { // nobody else, and no membership change
			ids, initialVoters = []uint64{1, 2, WitnessID(3)}, []uint64{1, 2, WitnessID(3)}
		}
		c := newClusterOf(t, seed+uint64(i), ids, initialVoters)
		c.fixed = i%2 == 0
		c.rivals = i%4 == 3
		for range steps {
			c.step()
			c.checkWitnesses()
		}
		c.heal()
		c.verify()
		t.Logf("run %d: %d committed, %v", i, len(c.committed), c.counts)
	}
}

// TestNewWitnessGetsAStateThatALearnerLacks has a seed with which the voters commit ahead of a learner in sync.
func TestNewWitnessGetsAStateThatALearnerLacks(t *testing.T) {
	ids, initialVoters := []uint64{1, 2, 3, WitnessID(4), WitnessID(5)}, []uint64{1, 2, WitnessID(4)}
	c := newClusterOf(t, 1798306136831765783, ids, initialVoters)
	for range 20000 {
		c.step()
		c.checkWitnesses()
	}
	c.heal()
	c.verify()
}

// TestReplicasTakeThePlacesOfWitnesses has three nodes, of which two may hold either a replica or a witness:
// who comes cannot begin to copy before the other one has gone.
func TestReplicasTakeThePlacesOfWitnesses(t *testing.T) {
	seed := newSeed(t)
	runs, steps := 12, 20000
	if testing.Short() {
		runs = 4
	}
	for i := range runs {
		ids, initialVoters := []uint64{1, 2, 3, WitnessID(4), WitnessID(5)}, []uint64{1, 2, WitnessID(4)}
		c := newClusterOn(t, seed+uint64(i), ids, initialVoters, func(id uint64) int32 {
			return []int32{1, 2, 3, 3, 2}[int32(id)-1]
		})
		for range steps {
			c.step()
			c.checkWitnesses()
		}
		c.heal()
		c.verify()
		t.Logf("run %d: %d committed, %v", i, len(c.committed), c.counts)
	}
}

// checkWitnesses checks that no witness keeps data, leads, or has more of what a leader wrote than a replica
// that this leader calls in sync.
func (c *cluster) checkWitnesses() {
	for _, w := range c.replicas {
		if !IsWitness(w.id) {
			continue
		}
		if w.core.raft.leading || len(w.fetches) > 0 {
			c.t.Fatalf("witness %s leads, or fetches a state", name(w.id))
		}
		if n := len(w.disk.state.Entries); n > 0 {
			if e := w.disk.state.Entries[n-1]; e.Type == uint8(raftpb.EntryNormal) && len(e.Data) > 0 {
				c.t.Fatalf("witness %s keeps %q", name(w.id), e.Data)
			}
		}
		for _, leader := range c.replicas {
			if !leader.core.raft.leading || !slices.Contains(leader.core.members.all(), w.id) {
				continue
			}
			known := w.disk.reaches(leader.core.raft.term)
			// While members change, others may commit without a replica in sync, and a state need not wait for it.
			state := !c.fixed && known == w.disk.state.Checkpoint.Index && known <= leader.core.log.hard.Commit
			for _, id := range leader.core.isr.ids {
				if IsWitness(id) {
					c.t.Fatalf("witness %s counts as in sync", name(id))
				}
				if other := c.replica(id).disk.reaches(leader.core.raft.term); other < known && !state {
					c.t.Fatalf("%s has entry %d of term %d, and %s, which is in sync, only %d:\n%s", name(w.id), known,
						leader.core.raft.term, name(id), other, c.describe())
				}
			}
		}
	}
}

// reaches returns the last entry of a term that is on disk, 0 for none.
func (d *disk) reaches(term uint64) uint64 {
	for _, e := range slices.Backward(d.state.Entries) {
		if e.Term == term {
			return e.Index
		}
	}
	if d.state.Checkpoint.Term == term {
		return d.state.Checkpoint.Index
	}
	return 0
}

// A leader whose other replica can be reached, but writes nothing any more, goes on with the witness after a
// while; it does not wait for ever.
func TestLeaderGoesOnWithoutReplicaThatStandsStill(t *testing.T) {
	c := newClusterOf(t, 1, []uint64{1, 2, WitnessID(3)}, []uint64{1, 2, WitnessID(3)})
	c.chaos = false
	c.heal()
	leader, other := c.replicas[0], c.replicas[1]
	if !leader.core.raft.leading {
		leader, other = other, leader
	}
	leader.core.Propose([]Propose{{Request: "a", Token: c.expect("a")}})
	for ticks := 0; len(c.open) > 0; ticks++ {
		if ticks > 3*isrSampleTicks {
			t.Fatalf("no answer after %d ticks:\n%s", ticks, c.describe())
		}
		leader.run()
		c.collect(leader)
		for _, r := range c.replicas {
			r.tick()
			for r != other && len(r.disk.flying)+len(r.applies) > 0 {
				r.storage()
			}
			c.collect(r)
		}
		for len(c.network) > 0 {
			c.deliver()
		}
	}
	if slices.Contains(leader.core.isr.ids, other.id) {
		t.Fatal("a replica that stands still is in sync")
	}
	c.heal()
	c.verify()
}

func (c *cluster) expect(request string) uint64 {
	c.token++
	c.open[c.token] = request
	return c.token
}

func TestWithoutWitnesses(t *testing.T) {
	for _, test := range []struct{ ids, want []uint64 }{
		{nil, nil},
		{[]uint64{1, 2}, []uint64{1, 2}},
		{[]uint64{WitnessID(3), 1, WitnessID(math.MaxInt32), 2}, []uint64{1, 2}},
	} {
		if got := WithoutWitnesses(test.ids); !slices.Equal(got, test.want) {
			t.Errorf("WithoutWitnesses(%x) = %x, want %x", test.ids, got, test.want)
		}
	}
}

// TestEitherReplicaInSyncMayLoseItsDisk takes one of two replicas away for good, at any moment in which the
// leader calls both in sync. The other one and the witness have to go on with all that was acknowledged.
func TestEitherReplicaInSyncMayLoseItsDisk(t *testing.T) {
	seed := newSeed(t)
	runs := 300
	if testing.Short() {
		runs = 20
	}
	lost := 0
	for i := range runs {
		ids := []uint64{1, 2, WitnessID(3)}
		c := newClusterOf(t, seed+uint64(i), ids, ids)
		c.fixed = true
		for range 1500 + c.random.IntN(500) {
			c.step()
		}
		for tries := 0; !c.bothInSync() && tries < 500; tries++ {
			c.step()
		}
		if c.bothInSync() {
			lost++
			c.loseDisk(c.replicas[c.random.IntN(2)])
		}
	}
	if t.Logf("%d disks lost", lost); lost < runs/2 {
		t.Fatalf("both replicas were in sync in %d of %d runs only", lost, runs)
	}
}

// bothInSync reports whether there is a leader that nobody has replaced, and it calls both replicas in sync.
func (c *cluster) bothInSync() bool {
	newest := slices.MaxFunc(c.replicas, func(a, b *replica) int { return cmp.Compare(a.core.raft.term, b.core.raft.term) })
	return slices.ContainsFunc(c.replicas, func(r *replica) bool {
		return r.core.proposals.preparer != nil && r.core.raft.term == newest.core.raft.term && len(r.core.isr.ids) == 2
	})
}

// loseDisk ends a replica for good and checks that the others go on with everything.
func (c *cluster) loseDisk(victim *replica) {
	remaining := c.replicas[2-victim.id]
	known := maps.Clone(c.acked)
	others := []*replica{remaining, c.replicas[2]}
	c.network = nil
	for _, r := range others {
		r.core.election.shuttingDown = false
		r.outbox = nil
		for _, other := range c.replicas {
			c.cut[pair(r.node(), other.node())] = other == victim
		}
	}
	for _, r := range others {
		for _, other := range c.replicas {
			if r != other {
				r.core.NodeChanged(NodeChanged{Node: other.node()})
				r.run()
			}
		}
	}
	for ticks := 0; remaining.core.proposals.preparer == nil; ticks++ {
		if ticks > 3*electionTicks {
			c.t.Fatalf("no leader %d ticks after %s is gone:\n%s", ticks, name(victim.id), c.describe())
		}
		for _, r := range others {
			r.tick()
		}
		for busy := true; busy; {
			busy = false
			for _, r := range others {
				r.storage()
				sent := r.outbox
				r.outbox = nil
				for _, m := range sent {
					if to := c.replica(m.GetTo()); to != victim {
						busy = true
						to.step(m)
						to.run()
					}
				}
			}
		}
	}
	have := map[string]bool{}
	for _, rec := range remaining.machine.applied {
		_, request, _ := strings.Cut(rec.data, ":")
		have[request] = true
	}
	for request := range known {
		if !strings.HasPrefix(request, "wait") && !have[request] {
			c.t.Fatalf("%s was acknowledged, and %s lacks it", request, name(remaining.id))
		}
	}
}

// TestWitnessForgetsWhoWantedItsVoteLongAgo: the answer would count in the election that is held when the
// leader is gone, and refuse a vote that the witness gives.
func TestWitnessForgetsWhoWantedItsVoteLongAgo(t *testing.T) {
	ids := []uint64{1, 2, WitnessID(3)}
	c := newClusterOf(t, 1, ids, ids)
	c.heal()
	leader, other, witness := c.replicas[0], c.replicas[1], c.replicas[2]
	if !leader.core.raft.leading {
		leader, other = other, leader
	}
	witness.core.Step(&raftpb.Message{
		Type: raftpb.MsgPreVote.Enum(), From: &other.id, To: &witness.id, Term: new(witness.core.raft.term + 1),
		Index: new(uint64(1)), LogTerm: new(uint64(1)),
	})
	witness.run()
	for range deferVoteTicks + 1 {
		witness.core.Tick()
		witness.run()
	}
	witness.outbox = nil
	c.cut[pair(leader.node(), witness.node())] = true
	witness.core.NodeChanged(NodeChanged{Node: leader.node()})
	witness.run()
	for _, m := range witness.outbox {
		t.Errorf("got %s, want no word to who asked long ago", describeMessage(m))
	}
}
