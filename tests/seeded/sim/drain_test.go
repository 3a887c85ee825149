package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// slowMoves returns a cluster in which each move takes seconds, and a node takes part in a limited number.
func slowMoves(nodes int, limit int32) options {
	return options{
		nodes: nodes, chunkTime: time.Second, configure: func(c *config.Config) { c.Reconciler.MovesPerNode = limit },
	}
}

// beginDrain stores the drain of a node, and returns when replicas are moving. Nobody repeats the request.
func (w *world) beginDrain(n *node) {
	n.out, w.cluster = true, w.others(n)
	w.store(controller.Drain{Broker: n.id})
	w.must("replicas move", w.moving)
}

func (w *world) awaitRemoval(n *node) {
	w.converge(0)
	w.expect(w.image.StateOf(n.id) == image.Removed, "node %d is %v", n.id, w.image.StateOf(n.id))
}

func TestDrainOutlastsItsReconciler(t *testing.T) {
	for name, fault := range map[string]func(*nemesis) bool{
		"failover": (*nemesis).crashController, "panic": (*nemesis).panicReconciler,
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, slowMoves(5, 1), func(w *world, load writers) {
				w.enlarge(load)
				n := w.nodes[4]
				w.beginDrain(n)
				w.expect(w.report().Waiting > 0 && fault(w.nemesis), "the fault has missed the drain")
				w.awaitRemoval(n)
			})
		})
	}
}

func TestControllerAndAnotherNodeAreDrainedTogether(t *testing.T) {
	scenario(t, slowMoves(5, 2), func(w *world, load writers) {
		w.enlarge(load)
		first, second := w.controller, w.others(w.controller)[0]
		w.beginDrain(first)
		w.beginDrain(second)
		w.awaitRemoval(first)
		w.awaitRemoval(second)
	})
}

func TestDrainingNodeGetsNoNewPartition(t *testing.T) {
	scenario(t, slowMoves(4, 1), func(w *world, load writers) {
		w.enlarge(load)
		n := w.nodes[3]
		w.beginDrain(n)
		for _, one := range []topic{{"later", 12, 3}, {"later-pair", 12, 2}} {
			if w.addTopic(one); w.broken != nil {
				return
			}
			for _, p := range w.image.Topic(one.name).Partitions {
				onNode := func(r image.ReplicaID) bool { return replicaOf(uint64(r)).Broker() == n.id }
				w.expect(!slices.ContainsFunc(p.Founders, onNode), "%s-%d is on the draining node", one.name, p.Index)
			}
		}
		got := w.report().Nodes[3]
		w.expect(got.State == "draining" && got.BytesLeft > 0 && got.SecondsLeft > 0, "got the progress %+v", got)
		w.awaitRemoval(n)
	})
}

func TestCancelledDrainKeepsTheNode(t *testing.T) {
	scenario(t, slowMoves(4, 1), func(w *world, load writers) {
		w.enlarge(load)
		n := w.nodes[3]
		held := n.replicas()
		w.store(controller.Drain{Broker: n.id})
		w.must("half of the replicas have left", func() bool { return n.replicas() <= held/2 && w.moving() })
		w.store(controller.CancelDrain{Broker: n.id})
		w.converge(stillTime)
		w.expectEven("replicas", 0.15, (*node).replicas)
	})
}

func TestMovesOfANodeAreLimited(t *testing.T) {
	const limit = 2
	o := slowMoves(4, limit)
	o.topics = []topic{{"events", 24, 3}}
	scenario(t, o, func(w *world, load writers) {
		w.enlarge(load)
		most, seen := 0, w.image
		w.observe = func(any) {
			if seen == w.image {
				return
			}
			seen = w.image
			busy := map[int32]int{}
			for place, p := range partitionsOf(seen) {
				for _, to := range image.BrokersOf(p.Adding) {
					busy[to]++
					if from := w.hints[place].node; !slices.Contains(w.votersOf(nameOf(place), nil), to) {
						busy[from]++
					}
					most = max(most, busy[to], busy[w.hints[place].node])
				}
			}
		}
		w.lose(w.nodes[3])
		w.converge(0)
		w.expect(most == limit, "got up to %d moves on a node, want %d", most, limit)
	})
}
