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
			for tick := 0; c.replicas[0].core.raft.leader == 0; tick++ {
				if tick == 15*electionTicks {
					t.Fatalf("seed %d: no leader with a delay of %d ticks, in term %d", seed, delay, c.replicas[0].core.raft.term)
				}
				for _, m := range arriving[tick] {
					c.replica(m.GetTo()).step(m)
				}
				for i, r := range c.replicas {
					if together && tick == 0 {
						r.outbox = nil
						r.core.raft.campaign()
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

// A message of the leader arrives after its links went down, and makes one replica follow it again.
func TestALateMessageOfTheLeaderDoesNotDelayTheElection(t *testing.T) {
	for _, follower := range []uint64{2, 3} {
		c := quiescentThree(t)
		c.tight = true
		c.changeLink(c.replica(1), c.replica(2))
		c.changeLink(c.replica(1), c.replica(3))
		c.replica(follower).step(&raftpb.Message{
			Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(1)), To: &follower, Term: new(c.replica(1).core.raft.term),
		})
		c.within(0, 2*campaignTicks, "the election", func() bool {
			return c.replica(2).core.raft.leading || c.replica(3).core.raft.leading
		})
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
