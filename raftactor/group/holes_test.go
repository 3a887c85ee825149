package group

import (
	"testing"

	"github.com/chronik-go/chronik/storage/wal"
)

// punch restarts a replica without some of its entries.
func (c *cluster) punch(r *replica, lost func(index uint64) bool) {
	state := r.disk.load()
	found := wal.InspectedGroup{
		State: state, Last: endOf(state).index, Consistent: state.Checkpoint.Index, EndKnown: true,
		Linked: map[uint64]bool{},
	}
	found.Entries = nil
	for _, e := range state.Entries {
		if lost(e.Index) {
			found.Holes = append(found.Holes, wal.Hole{First: e.Index, Last: e.Index})
			continue
		}
		if found.Entries = append(found.Entries, e); found.Holes == nil {
			found.Consistent++
		}
		found.Linked[e.Index] = !lost(e.Index - 1)
	}
	r.disk.state, _ = Salvaged(found)
	r.disk.flying = nil
	c.losePower(r)
}

func TestReplicasFillEachOthersHolesUnderChaos(t *testing.T) {
	for seed := range uint64(60) {
		c := newCluster(t, seed, 3)
		c.fixed, c.rivals = true, seed%2 == 0
		for range 3000 {
			c.step()
		}
		c.heal()
		c.proposeEverywhere()
		for _, r := range c.replicas {
			c.punch(r, func(index uint64) bool { return index%(3+seed%7) == r.id-1 })
		}
		c.chaos = true
		for range 3000 {
			c.step()
		}
		c.heal()
		c.verify()
	}
}

func TestNobodyLeadsWithoutACommittedEntry(t *testing.T) {
	for behind := range uint64(3) {
		c := newCluster(t, behind, 3)
		c.heal()
		c.proposeEverywhere()
		hole := c.replica(1).core.log.last - behind
		for _, r := range c.replicas {
			c.punch(r, func(index uint64) bool { return index == hole })
		}
		c.pass(3 * stallTicks)
		for _, r := range c.replicas {
			if r.core.abstention.stall() != LacksEntries {
				t.Fatalf("replica %d does not name the loss\n%s", r.id, c.describe())
			}
		}
	}
}

func (c *cluster) expectNoLeader() {
	c.t.Helper()
	c.pass(3 * stallTicks)
	for _, r := range c.replicas {
		if r.core.raft.leading {
			c.t.Fatalf("replica %d leads\n%s", r.id, c.describe())
		}
	}
}

func TestStaleEntriesDoNotPassForALostTerm(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.heal()
	stale := c.replica(c.replica(1).core.raft.leader)
	others, common := []*replica{c.replica(stale.id%3 + 1), c.replica((stale.id+1)%3 + 1)}, stale.core.log.last
	for range 30 {
		c.propose(stale)
	}
	c.tight = true
	for _, r := range others {
		c.changeLink(stale, r)
	}
	c.pass(4 * electionTicks)
	c.proposeEverywhere()
	for _, r := range others {
		c.punch(r, func(index uint64) bool { return index > common })
		c.changeLink(stale, r)
	}
	if c.expectNoLeader(); others[0].core.abstention.stall() != LacksEntries {
		t.Fatalf("the loss is not named\n%s", c.describe())
	}
}

func newClusterWithWitness(t *testing.T, seed uint64) *cluster {
	ids := []uint64{1, 2, WitnessID(3)}
	c := newClusterOf(t, seed, ids, ids)
	c.heal()
	return c
}

func TestHolesInAGroupWithAWitness(t *testing.T) {
	for victims := range uint64(8) {
		c := newClusterWithWitness(t, victims)
		c.proposeEverywhere()
		for i, r := range c.replicas {
			if victims>>i&1 != 0 {
				c.punch(r, func(index uint64) bool { return index%3 == uint64(i) })
			}
		}
		c.heal()
		c.verify()
		c.checkWitnesses()
		c.proposeEverywhere()
		hole := c.replica(1).core.log.last - 1
		for _, r := range c.replicas[:2] {
			c.punch(r, func(index uint64) bool { return index == hole })
		}
		c.expectNoLeader() // The entry of the witness has no data.
	}
}

func TestAQuorumThatHasLostItsEndsSkipsBesideAnIntactReplica(t *testing.T) {
	for seed := range uint64(20) {
		c := newCluster(t, seed, 3)
		c.heal()
		c.checkpointEverywhere()
		c.proposeEverywhere()
		for _, r := range c.replicas[:2] {
			c.salvage(r)
		}
		if c.heal(); !c.replica(1).core.abstention.skipped && !c.replica(2).core.abstention.skipped {
			t.Fatalf("seed %d: no replica has skipped\n%s", seed, c.describe())
		}
		c.verify()
	}
}

func TestAGroupWhoseReplicasHaveAllLostTheirEndsContinues(t *testing.T) {
	for seed := range uint64(20) {
		c := newCluster(t, seed, 3)
		c.heal()
		c.checkpointEverywhere()
		for _, r := range c.replicas {
			c.salvage(r)
		}
		c.heal()
		c.proposeEverywhere()
		c.verify()
	}
}
