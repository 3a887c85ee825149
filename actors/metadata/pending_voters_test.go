package metadata

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// TestNodeThatIsNotVotelessCanStandIn: a node comes back with an empty disk. In the very turn in which it takes
// itself for a voter another one fails, and the cluster goes on.
func TestNodeThatIsNotVotelessCanStandIn(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(20) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			order := orders[n%uint64(len(orders))]
			w.wipe(order[0])
			w.advance(100 * time.Millisecond)
			back, waited := w.start(order[0]), false
			for begun := w.world.Clock.Now(); ; {
				voteless := slices.Contains(back.current.PendingVoters(), back.id)
				if waited = waited || voteless; !voteless && back.current.caughtUp.Load() && w.formed(three...) {
					break
				}
				if w.world.Clock.Now().Sub(begun) > 10*time.Second {
					t.Fatalf("node %d gets no vote\n%s", back.id, w.report())
				}
				if !w.world.Step() {
					w.settle()
					w.world.Clock.Advance(5 * time.Millisecond)
				}
			}
			if !waited {
				t.Errorf("node %d was never without its vote", back.id)
			}
			w.crash(order[1])
			w.eventually(10*time.Second, "the other two have a leader", func() bool {
				leader := back.current.Controller()
				return leader == order[0] || leader == order[2]
			})
			if _, err := back.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1}); err != nil {
				t.Errorf("without node %d: %v", order[1], err)
			}
		})
	}
}

// TestNobodyStaysVoteless: all nodes hear of the votes of those that join, also after a restart. The sixth is
// not to have one.
func TestNobodyStaysVoteless(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		settled := func() bool {
			for _, m := range w.nodes {
				if len(m.current.PendingVoters()) > 0 {
					return false
				}
			}
			return w.formed(w.configured...)
		}
		for id := int32(4); id <= 5+1; id++ {
			w.configured = append(slices.Clone(w.configured), id)
			if _, err := w.nodes[1].do(controller.ExpectBroker{ID: id, Raft: fmt.Sprint("localhost:", id)}); err != nil {
				t.Fatal(err)
			}
			w.start(id)
			w.eventually(time.Second, "all know the voters", settled)
		}
		w.checkVoters(1, 2, 3, 4, 5)
		for _, id := range []int32{2, 4} {
			w.crash(id)
			w.start(id)
			w.eventually(5*time.Second, "all know the voters again", settled)
		}
	})
}

var six = []int32{1, 2, 3, 4, 5, 6}

// leaveSixthDue bootstraps a cluster of six, and has the first leave while the sixth, who is to vote then, is away.
func (w *cluster) leaveSixthDue() {
	for _, id := range six {
		w.start(id)
	}
	w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(six...) })
	w.checkVoters(1, 2, 3, 4, 5)
	w.advance(time.Second)
	w.crash(6)
	w.removeVia(w.nodes[2], 1, false)
	w.advance(3 * time.Second)
}

// TestNoVoteWaitsForAnother: a node with a new disk gets its vote while another one that is to vote stays away.
func TestNoVoteWaitsForAnother(t *testing.T) {
	inCluster(t, seedOf(t), six, func(w *cluster) {
		w.leaveSixthDue()
		w.wipe(5)
		w.advance(100 * time.Millisecond)
		back := w.start(5)
		w.eventually(10*time.Second, "only the sixth lacks its vote", func() bool {
			return back.current.caughtUp.Load() && slices.Equal(back.current.PendingVoters(), []int32{6})
		})
	})
}

// TestVoteThatWasTakenIsMissedEverywhere: the sixth initial voter had a vote at first, and is to have one again.
func TestVoteThatWasTakenIsMissedEverywhere(t *testing.T) {
	inCluster(t, seedOf(t), six, func(w *cluster) {
		w.leaveSixthDue()
		for _, id := range []int32{2, 3, 4, 5} {
			if got := w.nodes[id].current.PendingVoters(); !slices.Equal(got, []int32{6}) {
				t.Errorf("node %d takes %v for voteless, want the sixth", id, got)
			}
		}
	})
}
