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
		hole := c.replica(1).core.last - behind
		for _, r := range c.replicas {
			c.punch(r, func(index uint64) bool { return index == hole })
		}
		c.pass(3 * stallTicks)
		for _, r := range c.replicas {
			if r.core.stall() != LacksEntries {
				t.Fatalf("replica %d does not name the loss\n%s", r.id, c.describe())
			}
		}
	}
}
