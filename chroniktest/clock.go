package chroniktest

import (
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// clock is the system clock plus an offset. Advancing it also advances its timers.
type clock struct {
	label label // of the goroutines of timers

	mu     sync.Mutex
	ahead  time.Duration
	timers map[*timer]struct{} // that have not gone off
}

// timer is a pending call of clock.AfterFunc.
type timer struct {
	clock *clock
	due   time.Time // of the machine
	call  func()
	alarm *time.Timer
}

func newClock(label label) *clock {
	return &clock{label: label, timers: make(map[*timer]struct{})}
}

// Now implements kit.Clock.
func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.ahead)
}

// AfterFunc implements kit.Clock.
func (c *clock) AfterFunc(d time.Duration, call func()) kit.Timer {
	c.mu.Lock()
	defer c.mu.Unlock()
	one := &timer{clock: c, due: time.Now().Add(d), call: call}
	one.alarm = time.AfterFunc(d, one.fire)
	c.timers[one] = struct{}{}
	return one
}

// advance moves the clock. If time passes, timers that are due by then go off at once; if it goes back, they
// go off when they would have.
func (c *clock) advance(by time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += by
	if by < 0 {
		return
	}
	for one := range c.timers {
		if one.alarm.Stop() {
			one.due = one.due.Add(-by)
			one.alarm.Reset(time.Until(one.due))
		}
	}
}

func (t *timer) fire() {
	t.clock.mu.Lock()
	delete(t.clock.timers, t)
	t.clock.mu.Unlock()
	t.clock.label.mark()
	t.call()
}

// Stop implements kit.Timer.
func (t *timer) Stop() bool {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	delete(t.clock.timers, t)
	return t.alarm.Stop()
}
