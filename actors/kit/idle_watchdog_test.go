package kit

import (
	"testing"
	"testing/synctest"
	"time"
)

// idleSystem returns a System that has been idle for a minute, and an actor that runs the functions it gets.
func idleSystem(t *testing.T) (*System, Address) {
	t.Helper()
	system := NewSystem(SystemConfig{SlowAfter: time.Second})
	t.Cleanup(system.Shutdown)
	runner := system.Spawn("runner", Spec{New: func() Actor { return functionRunner{} }})
	time.Sleep(time.Minute)
	return system, runner
}

type functionRunner struct{}

func (functionRunner) Receive(c *Context) {
	if function, is := c.Message().(func()); is {
		function()
	}
}

func (d *watchdog) isArmed() bool {
	d.workers.mu.Lock()
	defer d.workers.mu.Unlock()
	return d.timer != nil
}

func TestPeriodicTurnsOfAnIdleSystemLeaveNoTickToWakeUpFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, runner := idleSystem(t)
		for second := range 5 {
			for turn := range 3 {
				runner.Tell(func() {})
				if synctest.Wait(); system.watchdog.isArmed() {
					t.Errorf("got a pending tick after turn %d of second %d, want none", turn, second)
				}
				time.Sleep(time.Millisecond)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestSteadyTurnsCauseNoEarlyTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, runner := idleSystem(t)
		work := func(length time.Duration) {
			for range length / time.Millisecond {
				runner.Tell(func() {})
				time.Sleep(time.Millisecond)
			}
		}
		work(time.Second)
		before := system.watchdog.tick.Load()
		work(2 * time.Second)
		if got, most := system.watchdog.tick.Load()-before, uint64(2*checksPerLimit+1); got > most {
			t.Errorf("got %d ticks in two seconds, want at most %d", got, most)
		}
	})
}

func TestTurnThatBlocksAfterAnIdleTimeIsTimedInRealTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, runner := idleSystem(t)
		release := make(chan struct{})
		defer close(release)
		runner.Tell(func() { <-release })
		synctest.Wait()
		before := system.watchdog.tick.Load()
		other := system.Spawn("other", Spec{New: func() Actor { return functionRunner{} }})
		for range 20 {
			other.Tell(func() {})
			synctest.Wait()
		}
		time.Sleep(time.Second + time.Second/checksPerLimit/2)
		if got := system.watchdog.tick.Load() - before; got != checksPerLimit {
			t.Errorf("got %d ticks in a second, want %d", got, checksPerLimit)
		}
	})
}
