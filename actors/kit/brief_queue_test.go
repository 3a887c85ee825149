package kit_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// occupyCPUs has so many Brief actors for each CPU begin a turn that lasts until the result is closed.
func (h *handoffs) occupyCPUs(times int) chan struct{} {
	end := make(chan struct{})
	var occupants []kit.Address
	for i := range times * runtime.GOMAXPROCS(0) {
		occupants = append(occupants, h.spawn(fmt.Sprint("occupant-", i), true, func(*kit.Context, int) { <-end }))
	}
	for _, occupant := range occupants {
		occupant.Tell(0)
	}
	synctest.Wait()
	return end
}

// withManyWorkers has workers to spare with any number of CPUs, and its Brief actors are Queued.
func withManyWorkers(t *testing.T, steps func(*handoffs)) {
	withWorkers(t, 8*runtime.GOMAXPROCS(0), func(h *handoffs) {
		h.queues = true
		steps(h)
	})
}

func TestQueuedActorsShareOneGoroutineForEachCPU(t *testing.T) {
	withManyWorkers(t, func(h *handoffs) {
		count := 20 * runtime.GOMAXPROCS(0)
		h.ran = make(chan int64, count)
		for range count {
			h.addReceiver(true, false)
		}
		end := h.occupyCPUs(1)
		h.tellReceivers()
		close(end)
		goroutines := map[int64]bool{}
		for range count {
			goroutines[<-h.ran] = true
		}
		if len(goroutines) > runtime.GOMAXPROCS(0) {
			t.Errorf("%d turns have run on %d goroutines", count, len(goroutines))
		}
	})
}

func TestQueuedActorsLeaveWorkersToOthers(t *testing.T) {
	withWorkers(t, max(runtime.GOMAXPROCS(0), 2), func(h *handoffs) {
		h.queues = true
		h.addReceiver(false, false)
		defer close(h.occupyCPUs(4))
		h.tellReceivers()
		if synctest.Wait(); len(h.ran) != 1 {
			t.Error("the turn of another actor waits for those of Queued actors")
		}
	})
}

func TestQueuedActorsThatHangDelayOthersForOneTickAtMost(t *testing.T) {
	for isBrief, within := range map[bool]time.Duration{false: 0, true: 250 * time.Millisecond} {
		withManyWorkers(t, func(h *handoffs) {
			h.addReceiver(isBrief, false)
			defer close(h.occupyCPUs(4))
			for turns := 1; turns <= 2; turns++ {
				h.tellReceivers()
				time.Sleep(within)
				if synctest.Wait(); len(h.ran) != turns {
					t.Errorf("brief %t: turn %d has not run after %v", isBrief, turns, within)
				}
				within = 0 // The actors that hang have lost their places.
			}
		})
	}
}

func TestBriefActorsAreNotQueuedUnlessTheyAskForIt(t *testing.T) {
	withManyWorkers(t, func(h *handoffs) {
		h.queues = false
		h.addReceiver(true, false)
		defer close(h.occupyCPUs(4))
		h.tellReceivers()
		if synctest.Wait(); len(h.ran) != 1 {
			t.Error("the turn waits for actors that hang")
		}
	})
}
