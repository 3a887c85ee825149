//test:race

package liveness

import (
	"runtime"
	"sync"
	"testing"

	"github.com/petermattis/goid"
)

// watched starts a goroutine, and returns its Watcher once the goroutine waits for another one.
func watched(t *testing.T, running *sync.WaitGroup, wait func()) *Watcher {
	t.Helper()
	before, ids := count(), make(chan int64)
	running.Go(func() {
		ids <- goid.Get()
		wait()
	})
	w := Watch(<-ids)
	t.Cleanup(w.Stop)
	for count() == before {
		runtime.Gosched()
	}
	return w
}

func count() int {
	if list := waits.list.Load(); list != nil {
		return len(*list)
	}
	return 0
}

func TestOnlyTheStepsOfTheWatchedGoroutineCount(t *testing.T) {
	w := Watch(goid.Get())
	var other sync.WaitGroup
	other.Go(Advance)
	if other.Wait(); w.Advanced() {
		t.Error("the step of another goroutine has counted")
	}
	if Advance(); !w.Advanced() || w.Advanced() {
		t.Error("a step has not counted exactly once")
	}
	if w.Stop(); watchers.count.Load() != 0 {
		t.Error("Advance still looks for a watcher")
	}
}

func TestAChainOfWaitersAdvancesWithItsHead(t *testing.T) {
	var lock Mutex
	var owner Owner
	var running sync.WaitGroup
	done := make(chan struct{})
	lock.Lock()
	first := watched(t, &running, func() {
		defer close(done)
		owner.Claim()
		lock.Lock()
		defer lock.Unlock()
	})
	second := watched(t, &running, func() { owner.Await(done) })
	if first.Advanced() || second.Advanced() {
		t.Error("a waiter has advanced while the holder of the lock stood still")
	}
	if Advance(); !first.Advanced() || !second.Advanced() {
		t.Error("a waiter has not advanced with the holder of the lock")
	}
	lock.Unlock()
	if running.Wait(); count() != 0 {
		t.Errorf("%d waits are left", count())
	}
}
