package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// blockDrains leaves the replicas of node 4 without a destination, by the maintenance of the other nodes.
func (w *world) blockDrains(on bool) {
	for id := int32(1); id <= 3; id++ {
		w.must(w.node(1).Change(w.t.Context(), admin.Maintenance{ID: &id, On: &on}))
	}
}

func TestARemovalOutlastsItsCommandUntilItIsCancelled(t *testing.T) {
	inCluster(t, 4, nil, func(w *world) {
		w.create("orders", 4, 3)
		w.blockDrains(true)
		remove := &removeNodeCommand{ID: 4, Within: deadline}
		interrupted, watching := w.run(1, remove), w.run(2, remove)
		time.Sleep(5 * time.Second)
		interrupted.interrupt()
		interrupted.fails("node 4 has 3 replicas", "cannot move", "its removal goes on", "remove-node 4 --cancel")
		w.run(3, &statusCommand{}).fails("draining", "! 3 replicas on node 4", "1 problem")
		w.expectMetrics(`nodes{state="draining"} 1`, `nodes{state="maintenance"} 3`, `obstacles{kind="blocked"} 1`)

		w.run(3, &removeNodeCommand{ID: 4, Cancel: true, Force: true}).fails("cannot be combined")
		w.run(3, &removeNodeCommand{ID: 4, Cancel: true}).succeeds("node 4 is not being removed now")
		watching.fails("was cancelled")
		if got := w.run(3, &statusCommand{}).succeeds(); strings.Contains(got, "draining") {
			w.t.Errorf("the drain goes on:\n%s", got)
		}
		contains(w.t, w.Log.String(), `"CancelRemoval"`, `"MaintenanceOn"`, "BROKER:4")
	})
}

func TestARemovalIsWatchedThroughARestartOfTheController(t *testing.T) {
	inCluster(t, 4, nil, func(w *world) {
		w.create("orders", 4, 3)
		w.blockDrains(true)
		time.Sleep(5 * time.Second)
		asked := w.controller()
		watching := w.run(asked, &removeNodeCommand{ID: 4, Within: deadline})
		time.Sleep(time.Second)
		w.kill(asked)
		time.Sleep(5 * time.Second)
		w.must(nil, w.Nodes[asked-1].Start())
		w.blockDrains(false)
		watching.succeeds("still trying", "node 4 has left")
	})
}

func TestANodeReportsItsOwnRemovalAndThenEnds(t *testing.T) {
	inCluster(t, 5, nil, func(w *world) {
		w.create("orders", 5, 3)
		first := w.controller()
		second := first%5 + 1
		w.run(first, &removeNodeCommand{ID: first, Within: deadline}).succeeds("has left")
		// A script repeats the request.
		for began, underWay := time.Now(), true; underWay; time.Sleep(changeEvery) {
			changed, err := w.node(second).Change(w.t.Context(), admin.RemoveNode{ID: second})
			if underWay = changed.UnderWay; err != nil || time.Since(began) > deadline {
				w.t.Fatalf("got %+v, %v", changed, err)
			}
		}
		time.Sleep(5 * time.Second)
		w.run(first, &statusCommand{}).fails("does not answer")
		w.run(second, &statusCommand{}).fails("does not answer")
	})
}

func TestAnEmptyNodeLeavesWithinOneRequest(t *testing.T) {
	inCluster(t, 3, nil, func(w *world) {
		for range 2 {
			if got := w.run(1, &removeNodeCommand{ID: 3}).succeeds(); got != "node 3 has left\n" {
				w.t.Errorf("got %q", got)
			}
		}
		w.run(1, &removeNodeCommand{ID: 9, Within: deadline}).fails("9 is not currently registered")
	})
}

func TestAForcedRemovalNamesWhatWasLostEvenAfterwards(t *testing.T) {
	inCluster(t, 3, nil, func(w *world) {
		w.create("single", 3, 1)
		w.kill(3)
		for asked := int32(1); asked <= 2; asked++ {
			w.run(asked, &removeNodeCommand{ID: 3, Force: true, Within: 5 * time.Second}).
				succeeds("is lost: single-", "lost all records", "node 3 has left")
		}
		w.run(1, &planCommand{}).succeeds("in the removal of node 3, the quorum")
		for asked := int32(1); asked <= 2; asked++ {
			w.run(asked, &statusCommand{Wait: 5 * time.Second}).fails("1 problem")
		}
		w.run(2, &acknowledgeCommand{}).succeeds("single-", "lost all records", "are acknowledged")
		w.run(1, &statusCommand{Wait: 5 * time.Second}).succeeds("healthy")
	})
}
