package kit

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// testPool counts the turns that run at once, of those that end.
type testPool struct {
	workers
	mu        sync.Mutex
	now, most int
	all       sync.WaitGroup
}

// last has a turn run for a time.
func (c *testPool) last(d time.Duration) {
	c.all.Add(1)
	c.Schedule(Address{}, func() {
		defer c.all.Done()
		c.count(1)
		time.Sleep(d) // of the bubble: the turn's work
		c.count(-1)
	})
}

func (c *testPool) count(by int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += by
	c.most = max(c.most, c.now)
}

// TestTurnsThatDoNotEndHoldUpNobodyElse has more of them than may run at once, or nearly as many.
func TestTurnsThatDoNotEndHoldUpNobodyElse(t *testing.T) {
	for _, stuck := range []int{maxBusy - 1, maxBusy, 5 * maxBusy} {
		synctest.Test(t, func(t *testing.T) {
			c, release := &testPool{}, make(chan struct{})
			for range stuck {
				c.Schedule(Address{}, func() { <-release })
			}
			begun := time.Now()
			for range 50 * maxBusy {
				c.last(time.Millisecond)
			}
			c.all.Wait()
			took, rounds := time.Since(begun), time.Duration(stuck/maxBusy+2)
			if took > rounds*stuckRound || c.most != maxBusy {
				t.Errorf("%d turns do not end: others took %v, %d at once; want %d within %v", stuck, took, c.most,
					maxBusy, rounds*stuckRound)
			}
			close(release)
			synctest.Wait()
			c.most = 0
			for range 3 * maxBusy {
				c.last(time.Millisecond)
			}
			c.all.Wait()
			synctest.Wait()
			if c.busy != 0 || c.stuck.count != 0 || c.most != maxBusy {
				t.Errorf("got %d turns at once after the end of those that were stuck, want %d", c.most, maxBusy)
			}
			c.finish()
		})
	}
}

// TestTurnsThatWaitForAProcessorAreNotStuck has more at work than CPUs, which go round among them.
func TestTurnsThatWaitForAProcessorAreNotStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, slice := &testPool{}, 10*time.Millisecond/time.Duration(runtime.GOMAXPROCS(0))
		for i := range 20 * maxBusy {
			c.last(time.Duration(min(i+1, maxBusy)) * slice)
		}
		c.all.Wait()
		if c.most != maxBusy {
			t.Errorf("got %d turns at once, want %d", c.most, maxBusy)
		}
		c.finish()
	})
}

// TestNotEveryTurnMayBeStuck: each may hold a thread.
func TestNotEveryTurnMayBeStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, release, begun := &workers{}, make(chan struct{}), make(chan struct{}, 2*maxStuck)
		for range cap(begun) {
			p.Schedule(Address{}, func() { begun <- struct{}{}; <-release })
		}
		time.Sleep(time.Minute) // of the bubble: time for what must not come, one more
		if got, want := len(begun), maxStuck+maxBusy; got != want {
			t.Errorf("got %d turns that do not end, want %d", got, want)
		}
		close(release)
		synctest.Wait()
		if got := len(begun); got != cap(begun) {
			t.Errorf("got %d turns that have begun, want all %d", got, cap(begun))
		}
		p.finish()
	})
}

// TestTurnsEndAfterTheWorkersWereSentHome: the end of an embedded tree begins with that, and its actors may
// wait for others to let go first.
func TestTurnsEndAfterTheWorkersWereSentHome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, release := &testPool{}, make(chan struct{})
		c.finish()
		for range maxBusy + 10 {
			c.Schedule(Address{}, func() { <-release })
		}
		c.Schedule(Address{}, func() { close(release) })
		c.last(time.Millisecond)
		c.all.Wait()
	})
}
