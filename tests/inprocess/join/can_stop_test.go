package join

import (
	"net/http"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// askToStop begins a waiting cluster can-stop on each node at the same instant. The channel gets the nodes
// that are released.
func askToStop(delay time.Duration, nodes ...*node) <-chan *node {
	return askToStopWith(admin.StopQuery{Wait: patience, Delay: delay}, nodes...)
}

func askToStopWith(asked admin.StopQuery, nodes ...*node) <-chan *node {
	released := make(chan *node, len(nodes))
	for _, n := range nodes {
		go func() {
			for begun := time.Now(); time.Since(begun) < asked.Wait; time.Sleep(time.Second) {
				if obstacle, err := nodeapi.Over(n, n.NodeID).StopObstacle(n.w.Context(), asked); obstacle == "" && err == nil {
					released <- n
					return
				}
			}
		}()
	}
	return released
}

func (w *world) releases(released <-chan *node, want int, within time.Duration) {
	w.Helper()
	if time.Sleep(within); len(released) != want {
		w.Fatalf("%d nodes are released within %v, want %d", len(released), within, want)
	}
}

func TestNodesThatWaitForAThirdStopInTurn(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.grown()
		w.createAt("node-1:9092", "orders", nil)
		stop(one)
		released := askToStop(5*time.Second, two, three)
		w.releases(released, 0, 5*time.Second)
		serve(one)
		w.releases(released, 1, 10*time.Second)
		first := <-released
		stop(first)
		w.releases(released, 0, 5*time.Second)
		serve(first)
		w.releases(released, 1, 10*time.Second)
	})
}

func TestTheTurnOfANodeThatNeverStopsPassesOn(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.grown()
		one.answers("/admin/can-stop?wait=soon", http.StatusBadRequest)
		one.answers("/admin/can-stop", http.StatusOK) // This takes no turn.
		released := askToStop(0, two, three)
		w.releases(released, 1, time.Second/2)
		one.answers("/admin/can-stop", http.StatusServiceUnavailable)
		again := askToStop(0, <-released)
		w.releases(released, 0, 29*time.Second)
		w.releases(released, 1, 5*time.Second)
		w.releases(again, 0, 0)
	})
}

func TestAScriptCanCheckEachNodeWithoutStoppingAny(t *testing.T) {
	inWorld(t, func(w *world) {
		w.grown()
		for _, n := range w.nodes {
			select {
			case <-askToStopWith(admin.StopQuery{Wait: 10 * time.Second}, n):
			case <-time.After(20 * time.Second):
				w.Fatalf("node %d was not released", n.NodeID)
			}
		}
	})
}

func TestAllNodesStopTogetherOnlyWithADelay(t *testing.T) {
	for delay, want := range map[time.Duration]int{0: 1, 5 * time.Second: 3} {
		inWorld(t, func(w *world) {
			w.grown()
			w.releases(askToStop(delay, w.nodes...), want, 3*time.Second)
		})
	}
}

// After a return, the two nodes that wait have not begun together with the one that is down.
func TestALateNodeEndsTheClusterUnlessTheFirstHasReturned(t *testing.T) {
	const delay = 5 * time.Second
	for _, returns := range []bool{false, true} {
		inWorld(t, func(w *world) {
			one, two, three := w.grown()
			w.createAt("node-1:9092", "orders", nil)
			time.Sleep(delay)
			released := askToStop(delay, one, two)
			w.releases(released, 1, delay)
			first := <-released
			stop(first)
			w.releases(released, 0, 10*time.Second)
			if returns {
				serve(first)
				w.releases(released, 1, 10*time.Second)
				stop(<-released)
				w.releases(askToStop(delay, first, three), 0, patience+delay)
				return
			}
			late := askToStop(delay, three)
			w.releases(released, 1, delay)
			stop(<-released)
			w.releases(late, 1, 20*time.Second)
		})
	}
}
