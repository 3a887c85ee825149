package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

// Only the link from the sixth broker to the controller breaks, so the controller sleeps on. That broker has no vote
// and never stands, which is how a voter finds its leader again.
func TestBrokerWithoutAVoteFindsTheControllerAfterABreakOfItsLink(t *testing.T) {
	all := []int32{1, 2, 3, 4, 5, 6}
	for _, backBeforeTheNews := range []bool{false, true} {
		inCluster(t, seedOf(t), all, func(w *cluster) {
			for _, id := range all {
				w.start(id)
			}
			w.eventually(5*time.Second, "a cluster is formed", func() bool { return w.formed(all...) })
			w.advance(10 * time.Second)
			six := w.nodes[6]
			leader := six.current.Controller()
			w.cut[[2]int32{6, leader}] = !backBeforeTheNews
			six.raft.Tell(link.Down{Node: leader})
			w.settle()
			delete(w.cut, [2]int32{6, leader})
			six.raft.Tell(link.Up{Node: leader, Hello: w.nodes[leader].hello()})
			w.eventually(time.Second, "the controller is found", func() bool { return six.current.Controller() == leader })
			w.advance(time.Minute)
			if got := six.current.Controller(); got != leader || six.host.ticker != nil {
				t.Errorf("got controller %d, want %d; awake: %t", got, leader, six.host.ticker != nil)
			}
		})
	}
}
