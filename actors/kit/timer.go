package kit

import (
	"sync/atomic"
	"time"
)

// Clock is the source of time and timers for a System. Tests substitute a fake one.
type Clock interface {
	Now() time.Time
	// AfterFunc calls f after d on an unspecified goroutine, unless the returned Timer is stopped first.
	AfterFunc(d time.Duration, f func()) Timer
}

// RealClock is the clock of the machine, or the virtual one inside a testing/synctest bubble.
type RealClock struct{}

// Now implements Clock.
func (RealClock) Now() time.Time { return time.Now() }

// AfterFunc implements Clock.
func (RealClock) AfterFunc(d time.Duration, f func()) Timer { return time.AfterFunc(d, f) }

// SetClock is a Clock for tests that simulates steps of the wall clock. A step changes what Now returns and
// does not affect when timers fire.
type SetClock struct {
	of    Clock
	ahead atomic.Int64 // nanoseconds
}

// NewSetClock returns a SetClock that follows the given clock, with an offset of zero.
func NewSetClock(of Clock) *SetClock { return &SetClock{of: of} }

// Jump steps the clock forward, or backward if by is negative, and returns the total offset from the
// underlying clock. Any goroutine may call it.
func (c *SetClock) Jump(by time.Duration) time.Duration {
	return time.Duration(c.ahead.Add(int64(by)))
}

// Now implements Clock. Unlike with time.Now, the difference between two results includes the steps in
// between, which makes this a harsher test than a real clock.
func (c *SetClock) Now() time.Time { return c.of.Now().Add(time.Duration(c.ahead.Load())) }

// AfterFunc implements Clock.
func (c *SetClock) AfterFunc(d time.Duration, f func()) Timer { return c.of.AfterFunc(d, f) }

// Timer is a timer that the actor which started it can cancel. Stop reports whether it prevented a delivery.
// After Stop the timer's message is not delivered, even if the timer has fired and the message is queued. The
// only exception is a message that is already in the Batch being handled.
type Timer interface{ Stop() bool }

// timer is the queued form of a timer that went off; the actor sees only its message.
//
// It is in its cell's list from start until it is handed over or stopped, so that the end of the actor also
// ends its timers. All fields belong to the actor's turns but cell, which the clock's goroutine reads.
type timer struct {
	cell           *cell
	clock          Timer
	message        any
	every          time.Duration // 0: once
	running        bool
	previous, next *timer
}

// After sends message to this actor once, after d. The timer is cancelled when the actor stops.
func (c *Context) After(d time.Duration, message any) Timer { return c.cell.start(d, 0, message) }

// Every sends message to this actor periodically. The next period starts when the message is delivered, so
// messages never pile up for a slow actor. Periods of a second or more are aligned to Beat, so that an idle
// node wakes once for many actors; the first message may then be up to half a second early or late.
func (c *Context) Every(d time.Duration, message any) Timer {
	return c.cell.start(toBeat(c.Now(), d), d, message)
}

// Beat is the offset within each wall-clock second at which non-urgent periodic work starts. An idle node
// spends most of its CPU time on waking up and going back to sleep, so timers are coalesced at a moment at
// which the node wakes anyway to ping its peers.
const Beat = time.Millisecond

// toBeat rounds a delay of a second or more so that it ends at the nearest Beat. It returns shorter delays
// unchanged.
func toBeat(now time.Time, d time.Duration) time.Duration {
	if d < time.Second {
		return d
	}
	return now.Add(d - Beat).Round(time.Second).Add(Beat).Sub(now)
}

// toTick returns the wait that is closest to an interval and ends at a multiple of it after Beat.
func toTick(now time.Time, interval time.Duration) time.Duration {
	return now.Add(interval - Beat).Round(interval).Add(Beat).Sub(now)
}

func (c *cell) start(d, every time.Duration, message any) *timer {
	if message == nil {
		panic("BUG: got a nil message for a timer, want a value")
	}
	defer c.release(c.hold())
	t := &timer{cell: c, message: message, every: every}
	if c.phase >= stopping {
		return t // it would never go off
	}
	t.link()
	t.arm(d)
	return t
}

func (t *timer) arm(d time.Duration) { t.clock = t.cell.system.clock.AfterFunc(d, t.fire) }

// fire runs on a goroutine of the clock. An actor that has stopped meanwhile misses nothing.
func (t *timer) fire() { t.cell.mailbox.post(t) }

// unwrap returns the message for the actor, nil if the timer was stopped while it was queued.
func (t *timer) unwrap() any {
	switch {
	case !t.running:
		return nil
	case t.every > 0:
		t.arm(toBeat(t.cell.system.clock.Now(), t.every))
	default:
		t.unlink()
	}
	return t.message
}

// Stop implements Timer.
func (t *timer) Stop() bool {
	defer t.cell.release(t.cell.hold())
	if !t.running {
		return false
	}
	t.clock.Stop()
	t.unlink()
	return true
}

func (t *timer) link() {
	t.running = true
	t.next = t.cell.timers
	if t.next != nil {
		t.next.previous = t
	}
	t.cell.timers = t
}

func (t *timer) unlink() {
	t.running = false
	if t.previous != nil {
		t.previous.next = t.next
	} else {
		t.cell.timers = t.next
	}
	if t.next != nil {
		t.next.previous = t.previous
	}
	t.previous, t.next = nil, nil
}

// stopTimers ends all timers of an actor that is stopping.
func (c *cell) stopTimers() {
	for c.timers != nil {
		c.timers.Stop()
	}
	for _, f := range c.followers {
		if f.timer != nil {
			f.timer.Stop()
		}
	}
	if c.wait != nil && c.wait.timer != nil {
		c.wait.timer.Stop()
	}
}
