//test:race

package countdown

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestAWaiterIsWokenOnceUnlessItComesTooLate(t *testing.T) {
	for range 2000 {
		var wakes atomic.Int64
		var parts sync.WaitGroup
		c := New(2)
		parts.Go(c.Done)
		parts.Go(c.Done)
		waits := c.Await(func() { wakes.Add(1) })
		if parts.Wait(); !c.IsOver() || waits != (wakes.Load() == 1) {
			t.Fatalf("Await has returned %t, and got %d wake-ups", waits, wakes.Load())
		}
	}
}
