package login

import (
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// compute keeps a processor busy.
func compute(length time.Duration) {
	for begun := time.Now(); time.Since(begun) < length; {
	}
}

// TestALoginGetsItsShareOfABusyNode: others always have work, and a round of theirs is much longer than a
// slice. Rounds are counted, so the speed of the machine does not matter.
func TestALoginGetsItsShareOfABusyNode(t *testing.T) {
	const others, turn, cost, step = 10, time.Millisecond, 10 * time.Millisecond, 10 * time.Microsecond
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var turns atomic.Int64
	var over atomic.Bool
	var busy sync.WaitGroup
	defer busy.Wait()
	defer over.Store(true)
	for range others {
		busy.Go(func() {
			for !over.Load() {
				compute(turn)
				turns.Add(1)
				runtime.Gosched()
			}
		})
	}
	served := NewQueue().do(t.Context(), netip.Addr{}, func(rest func()) {
		turns.Store(0)
		for range cost / step {
			compute(step)
			rest()
		}
	})
	const fair = int64(cost * processorShare / (others * turn))
	if rounds := turns.Load() / others; !served || rounds < 1 || rounds > 4*fair {
		t.Errorf("served: %t, after %d rounds of the others, want about %d", served, rounds, fair)
	}
}
