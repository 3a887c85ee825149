package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
)

func TestNodesThatDieOneAfterTheOtherAreReplaced(t *testing.T) {
	scenario(t, options{nodes: 5}, func(w *world, load writers) {
		for range 2 {
			w.lose(w.controller)
			w.converge(0)
			w.awaitAcks(load)
		}
		third := w.controller
		w.lose(third) // two of the five nodes are a quorum only if the others have lost their votes
		w.awaitAcks(load)
		w.expect(w.metadataCommits(), "the metadata log has no quorum")
		w.revive(third)
	})
}

func TestRepairBeginsAfterFifteenMinutesAlsoWithANewController(t *testing.T) {
	o := options{nodes: 6, topics: threeCopies, repairAfter: config.Default().Reconciler.RepairAfter}
	scenario(t, o, func(w *world, _ writers) {
		w.converge(stillTime)
		voters := w.metadataVoters()
		dead := w.nodes[voters[slices.IndexFunc(voters, func(id int32) bool { return id != w.controller.id })]-1]
		w.lose(dead)
		w.expectNoMove(10 * time.Minute)
		first := w.controller
		first.crash("it is the controller")
		first.restart(5 * time.Second)
		w.expectNoMove(5*time.Minute - time.Second)
		w.eventually(15*time.Second, w.divergence)
		w.expect(len(w.metadataVoters()) == len(voters), "got the voters %v after %v", w.metadataVoters(), voters)
	})
}

func TestRepairedNodeDiscardsItsReplicasAndGetsLoadAgain(t *testing.T) {
	// A replica gets its directory when its first batches are sorted.
	sortSoon := func(c *config.Config) { c.Storage.SortAfter, c.Storage.SortRate = time.Second, config.Unlimited }
	scenario(t, options{nodes: 4, configure: sortSoon}, func(w *world, load writers) {
		n := w.cluster[1]
		w.enlarge(load)
		w.must("the node has sorted", func() bool { return slices.ContainsFunc(w.places, n.stores) })
		w.lose(n)
		w.converge(0)
		w.expect(slices.ContainsFunc(w.places, n.stores), "the dead node has nothing to discard")
		w.revive(n)
		w.pass(10 * time.Second)
		left, err := n.disk.mem.List("/data/topics")
		w.expect(err == nil && len(left) == 0, "got the directories %v and %v, want none", left, err)
		w.converge(stillTime)
		w.expectEven("replicas", 0.15, (*node).replicas)
		w.expectEven("leaders", 0.35, func(n *node) int { return len(load.ledBy(n)) })
	})
}

func TestNoRepairWhileMoreThanAThirdIsDown(t *testing.T) {
	scenario(t, options{nodes: 5}, func(w *world, _ writers) {
		w.lose(w.nodes[3:]...)
		w.expectNoMove(3 * shortRepair)
		w.expectObstacle("more than a third")
		w.revive(w.nodes[3])
		w.converge(0)
	})
}

func TestNoRepairInMaintenance(t *testing.T) {
	scenario(t, options{nodes: 4}, func(w *world, _ writers) {
		w.store(controller.SetMaintenance{Broker: 2, On: true})
		w.lose(w.nodes[1])
		w.expectNoMove(3 * shortRepair)
		w.store(controller.SetMaintenance{Broker: 2})
		w.converge(0)
	})
}

func TestNoRepairWhileAutomaticMovesAreOff(t *testing.T) {
	scenario(t, options{nodes: 4}, func(w *world, _ writers) {
		w.store(controller.SetAutomaticMoves{})
		w.lose(w.controller)
		w.expectNoMove(3 * shortRepair)
		w.expectObstacle("automatic moves are off")
		w.store(controller.SetAutomaticMoves{On: true})
		w.converge(0)
	})
}

// The dead node has the only replica of one partition, and the only complete replica of another.
func TestRepairNeverGivesUpTheLastCopy(t *testing.T) {
	scenario(t, options{nodes: 5, topics: []topic{{"alone", 5, 1}, {"pair", 1, 2}}}, func(w *world, load writers) {
		pair := w.image.Topic("pair").Partitions[0].Brokers()
		dead, behind := w.nodes[pair[0]-1], w.nodes[pair[1]-1]
		held := dead.replicas()
		w.lose(behind)
		w.awaitAcks(load[5:])
		w.lose(dead)
		w.revive(behind)
		w.pass(3 * shortRepair)
		w.expect(held == 2 && dead.replicas() == held, "got %d of %d replicas, want 2 of 2", dead.replicas(), held)
		w.expectObstacle("no leader")
		w.revive(dead)
		w.converge(0)
	})
}
