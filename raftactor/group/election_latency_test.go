package group

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// Each message takes the same number of ticks. The replicas begin at random ticks, or all campaign together.
func TestElectionsEndOnSlowLinks(t *testing.T) {
	for delay := 1; 2*delay < electionTicks; delay++ {
		for seed := range uint64(40) {
			c, together := newCluster(t, seed, 3), seed%2 == 0
			first := []int{c.random.IntN(6), c.random.IntN(6), c.random.IntN(6)}
			arriving := map[int][]*raftpb.Message{}
			for tick := 0; c.replicas[0].core.leader == 0; tick++ {
				if tick == 15*electionTicks {
					t.Fatalf("seed %d: no leader with a delay of %d ticks, in term %d", seed, delay, c.replicas[0].core.term)
				}
				for _, m := range arriving[tick] {
					c.replica(m.GetTo()).step(m)
				}
				for i, r := range c.replicas {
					if together && tick == 0 {
						r.outbox = nil
						r.core.Campaign()
					} else if together || tick >= first[i] {
						r.tick()
					}
					r.finishWork()
					arriving[tick+delay], r.outbox = append(arriving[tick+delay], r.outbox...), nil
				}
			}
		}
	}
}

// finishWork completes the writes and the applies of a replica.
func (r *replica) finishWork() {
	for r.run(); len(r.disk.flying)+len(r.applies) > 0; {
		if len(r.applies) > 0 {
			r.apply()
		} else {
			r.appended()
		}
	}
}
