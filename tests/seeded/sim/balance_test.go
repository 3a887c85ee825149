package sim

import (
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

var steadyTime = flag.Duration("steady", time.Hour, "the virtual time of TestSteadyLoadMovesNothing")

// ledBy returns the writers whose partitions a node leads.
func (all writers) ledBy(n *node) writers {
	return slices.DeleteFunc(slices.Clone(all), func(one *writer) bool { return n.world.hints[one.place].node != n.id })
}

// skew gives the writers records of different sizes, from one to eight times a unit.
func (all writers) skew(unit int) {
	for _, one := range all {
		one.padding = unit + one.world.scheduler.random.IntN(7*unit)
	}
}

// bytes returns the size of all records on the disk of a node.
func (n *node) bytes() (sum int) {
	for _, place := range n.world.places {
		if view := n.view(place); view != nil {
			sum += int(view.Size())
		}
	}
	return sum
}

func TestFourthNodeGetsItsShare(t *testing.T) {
	scenario(t, options{nodes: 3, spare: 4, topics: []topic{{"events", 24, 3}}}, func(w *world, load writers) {
		load.skew(2 << 10)
		w.pass(2 * time.Minute)
		w.join(w.nodes[3])
		w.converge(stillTime)
		w.expectEven("bytes", 0.1, (*node).bytes)
		w.expectEven("leader traffic", 0.1, func(n *node) (sum int) {
			for _, one := range load.ledBy(n) {
				sum += one.padding
			}
			return sum
		})
	})
}

func TestReplicasLeaveADiskAboveTheLimit(t *testing.T) {
	scenario(t, options{nodes: 4}, func(w *world, load writers) {
		w.enlarge(load)
		n := w.nodes[2]
		const limit, excess = sharedDiskBytes * 80 / 100, 700 << 10
		n.disk.foreign = limit + excess - n.disk.used()
		held := n.replicas()
		w.converge(stillTime)
		w.expect(n.disk.used() <= limit, "the disk is %d bytes above the limit", n.disk.used()-limit)
		w.expect(w.moves[image.ForDisk.String()] > 0 && n.replicas() > 0,
			"got the moves %v, want some but not all of %d replicas to leave", w.moves, held)
		n.disk.foreign = 0
		w.converge(stillTime)
		w.expectEven("replicas", 0.15, (*node).replicas)
	})
}

func TestMoveByHandStaysUntilARebalanceIsRequested(t *testing.T) {
	scenario(t, options{racks: "aabc", topics: []topic{{"events", 4, 3}}}, func(w *world, _ writers) {
		for _, place := range w.places { // against both the racks and the balance
			w.nemesis.assign(place, w.nodes[:3])
		}
		w.pass(5 * time.Second)
		w.nemesis.crashController()
		w.expectNoMove(7 * time.Minute)
		w.store(controller.Rebalance{KeepManual: true})
		w.expectNoMove(stillTime)
		w.expect(!w.holds(w.nodes[3]), "the replicas have not left node 4")
		w.store(controller.Rebalance{})
		w.converge(0)
		w.expect(w.nodes[3].replicas() == 4, "got %d replicas in rack c, want 4", w.nodes[3].replicas())
	})
}

// The sizes of the partitions rise and fall, because retention deletes half of a log at a time.
func TestSteadyLoadMovesNothing(t *testing.T) {
	skipIfShort(t)
	o := options{seed: *firstSeed, nodes: 5, topics: mixedTopics, peerSilence: 2 * time.Second}
	o.configure = func(c *config.Config) { c.Log.SegmentTime, c.Log.RetentionTime = 10*time.Minute, 10*time.Minute }
	o.script = func(w *world) {
		w.form()
		load := w.startWriters()
		load.setPause(20 * time.Second)
		load.skew(2 << 10)
		w.pass(10 * time.Minute)
		w.store(controller.Rebalance{})
		w.converge(stillTime)
		w.expectNoMove(*steadyTime)
		w.awaitAcks(load)
		for i, place := range w.places {
			w.expect(w.leaderOf(i).view(place).Start() > 0, "retention has deleted nothing of %s", nameOf(place))
		}
	}
	r := simulate(t, o)
	tell(t, r)
	t.Logf("%v of steady load in %v of CPU time", *steadyTime, r.used.Round(time.Millisecond))
}
