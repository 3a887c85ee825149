package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// killEachRack kills one rack after the other under full load, and returns the longest outage of a partition.
func (w *world) killEachRack(load writers) (longest time.Duration) {
	load.setPause(writePause)
	for name, rack := range kit.InOrder(w.racks()) {
		w.awaitAcks(load)
		from := w.scheduler.now
		for _, n := range rack {
			n.crash("its rack fails")
		}
		w.awaitAcks(load)
		longest = max(longest, load.unavailable(from))
		w.addTopic(topic{"without-" + name, 1, 1}) // that needs a leader of the metadata
		for _, n := range rack {
			n.start()
		}
		w.awaitInSync()
	}
	return longest
}

func TestLossOfARackStopsNoPartition(t *testing.T) {
	for i, racks := range []string{"aabc", "aabbcc", "aaabc", "aaabbbccc"} {
		t.Run(racks, func(t *testing.T) {
			if i > 0 {
				skipIfShort(t)
			}
			scenario(t, options{racks: racks}, func(w *world, load writers) {
				for _, n := range w.nodes {
					n.disk.slow = diskTime
				}
				w.converge(0)
				w.expect(len(w.moves) == 0, "got the moves %v, want topics that are spread from the start", w.moves)
				atMost(t, "unavailable", time.Second, w.killEachRack(load))
			})
		})
	}
}

func TestTopicCreatedDuringARestartIsSpreadOverRacks(t *testing.T) {
	for _, racks := range []string{"aabbcc", "aabc"} {
		t.Run(racks, func(t *testing.T) {
			scenario(t, options{racks: racks, topics: ordinaryTopics}, func(w *world, _ writers) {
				n := w.cluster[len(racks)-1]
				w.stopInOrder(n)
				w.pass(time.Second)
				w.addTopic(topic{"later", 30, 3})
				w.addTopic(topic{"pair", 6, 2})
				n.start()
				w.converge(0)
				if moved := w.moves[image.ForRacks.String()]; len(w.racks()[n.rack]) > 1 {
					w.expect(moved == 0, "got %d moves, want none, since every rack had a running node", moved)
				}
			})
		})
	}
}

func TestClusterThatGetsRacksIsCorrected(t *testing.T) {
	for _, how := range []string{"automatically", "on request"} {
		t.Run(how, func(t *testing.T) {
			scenario(t, options{nodes: 5}, func(w *world, load writers) {
				w.store(controller.SetAutomaticMoves{On: how == "automatically"})
				for i, n := range w.cluster {
					w.stopInOrder(n)
					n.rack = "aaabc"[i : i+1]
					n.start()
					w.awaitInSync()
				}
				if how == "on request" {
					w.expectNoMove(stillTime)
					w.store(controller.Rebalance{})
				}
				w.converge(stillTime)
				w.expect(w.moves[image.ForRacks.String()] > 0, "got the moves %v, want some for racks", w.moves)
				atMost(t, "unavailable", time.Second, w.killEachRack(load))
			})
		})
	}
}

func TestSpreadReturnsWithARackThatWasRepaired(t *testing.T) {
	scenario(t, options{racks: "aabbcc"}, func(w *world, load writers) {
		rack := w.racks()["a"]
		w.lose(rack...)
		w.converge(0)
		w.expect(!slices.ContainsFunc(rack, w.holds), "the lost rack still has replicas")
		w.awaitAcks(load)
		w.revive(rack...)
		w.converge(stillTime)
		w.expectEven("replicas", 0.3, (*node).replicas)
		atMost(t, "unavailable", time.Second, w.killEachRack(load))
	})
}
