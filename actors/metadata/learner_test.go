package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

// sleepingSix forms a cluster whose last broker has no vote, and returns that one and the controller.
func (w *cluster) sleepingSix() (six *member, leader int32) {
	for _, id := range sixBrokers {
		w.start(id)
	}
	w.eventually(5*time.Second, "a cluster is formed", func() bool { return w.formed(sixBrokers...) })
	w.advance(10 * time.Second)
	return w.nodes[6], w.nodes[6].current.Controller()
}

var sixBrokers = []int32{1, 2, 3, 4, 5, 6}

// Only the link from the sixth broker to the controller breaks, so the controller sleeps on. That broker has no vote
// and never stands, which is how a voter finds its leader again.
func TestBrokerWithoutAVoteFindsTheControllerAfterABreakOfItsLink(t *testing.T) {
	for _, backBeforeTheNews := range []bool{false, true} {
		inCluster(t, seedOf(t), sixBrokers, func(w *cluster) {
			six, leader := w.sleepingSix()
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

// A follower that was woken again and again under a leader that sleeps would take the silence for the leader's end.
func TestBrokerThatLooksForTheControllerWakesNoFollower(t *testing.T) {
	inCluster(t, seedOf(t), sixBrokers, func(w *cluster) {
		_, leader := w.sleepingSix()
		w.separate(6, leader, true)
		w.advance(10 * time.Second)
		for _, id := range sixBrokers[:5] {
			if id == leader {
				continue
			}
			w.separate(6, id, true)
			w.settle()
			w.separate(6, id, false)
			w.settle()
			if w.nodes[id].host.ticker != nil && w.nodes[leader].host.ticker == nil {
				t.Errorf("follower %d is awake, and its leader sleeps", id)
			}
		}
	})
}
