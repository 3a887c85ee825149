package group

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/wal"
)

// salvage restarts a replica without its entries.
func (c *cluster) salvage(r *replica) {
	state := r.disk.load()
	state.Entries = nil
	r.disk.state, _ = Salvaged(wal.InspectedGroup{State: state, Consistent: state.Checkpoint.Index, Uncertain: true})
	c.losePower(r)
}

func (c *cluster) pass(ticks int) {
	for range ticks {
		for _, r := range c.replicas {
			r.tick()
			c.collect(r)
		}
		c.drain()
	}
}

func (c *cluster) proposeEverywhere() {
	for range 10 {
		for _, r := range c.replicas {
			c.propose(r)
		}
	}
	c.pass(5)
}

func TestASalvagedReplicaElectsNobodyWhoLacksAnEntry(t *testing.T) {
	for seed := range uint64(10) {
		c := newCluster(t, seed, 3)
		c.heal()
		c.tight = true
		whole, salvaged, behind := c.replica(1), c.replica(2), c.replica(3)
		c.changeLink(behind, whole)
		c.changeLink(behind, salvaged)
		c.pass(4 * electionTicks)
		c.proposeEverywhere()
		c.changeLink(whole, salvaged)
		c.salvage(salvaged)
		c.changeLink(behind, salvaged)
		for range 2 {
			if c.pass(5 * electionTicks); salvaged.core.raft.leading || behind.core.raft.leading || len(c.acked) == 0 {
				t.Fatalf("seed %d: %d acknowledged\n%s", seed, len(c.acked), c.describe())
			}
			c.losePower(salvaged)
		}
		c.heal()
		c.verify()
		if c.losePower(salvaged); salvaged.core.abstention.active {
			t.Fatalf("seed %d: the replica still abstains", seed)
		}
	}
}

func TestSalvagedReplicasElectTheNewestLogIfAllVotersShowTheirs(t *testing.T) {
	for seed := range uint64(20) {
		c := newCluster(t, seed, 2+int(seed%2))
		c.heal()
		c.proposeEverywhere()
		for _, r := range c.replicas[1:] {
			c.salvage(r)
		}
		c.heal()
		c.verify()
	}
}

func TestAReplicaWithoutMembershipDeposesALeaderThatCountsOnItsEntries(t *testing.T) {
	const firstTerm = 1 << 20
	for _, knownTerm := range []uint64{0, firstTerm} {
		c := newCluster(t, 1, 3)
		c.heal()
		for _, r := range c.replicas {
			r.core.RaiseTerm(firstTerm)
		}
		c.heal()
		c.proposeEverywhere()
		r := c.replicas[slices.IndexFunc(c.replicas, func(r *replica) bool { return !r.core.raft.leading })]
		before := r.core.raft.term
		r.disk.state, _ = Salvaged(wal.InspectedGroup{Group: r.core.group, Uncertain: true})
		c.losePower(r)
		if r.core.skipTermsAfter(knownTerm); r.core.raft.term != knownTerm+forgottenTerms {
			t.Fatalf("the replica starts in term %d of a group that began in %d", r.core.raft.term, knownTerm)
		}
		c.heal()
		c.verify()
		if r.core.abstention.active || r.core.raft.term <= before {
			t.Fatalf("the replica still abstains, or term %d goes on\n%s", before, c.describe())
		}
	}
}
