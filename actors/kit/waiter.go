package kit

import "time"

// Waiter is an actor that waits for messages which other actors of its system owe it. If a bug withholds such
// a message, all turns end and yet the work stands still. So a Waiter fails with a *HangError when it has
// waited at one position for the limit of its HangPolicy. Time does not count while the system is behind with
// its turns or the disk is slow, since the message may still come.
//
// A wait for anything outside the system, such as a peer, a client or a quorum, needs a deadline instead.
type Waiter interface {
	// Waiting names what the actor waits for, or returns "". position changes whenever the wait advances.
	// It is called in the actor's turns, after most messages.
	Waiting() (what string, position uint64)
}

// waitChecks is how often a wait is checked within its limit.
const waitChecks = 4

// wait is the state of the checks of one Waiter.
type wait struct {
	waiter   Waiter
	timer    Timer // nil while the actor waits for nothing
	what     string
	position uint64
	since    time.Time // by the system's clock, which a test may hold still together with the actors' timers
	checks   int       // that have found the same position
}

// checkWait is the system message for a check.
type checkWait struct{}

// watchWait starts the checks if the actor has begun to wait.
func (c *cell) watchWait() {
	w := c.wait
	if w.what, w.position = w.waiter.Waiting(); w.what != "" {
		w.checks, w.since = 0, c.system.Now()
		c.scheduleWaitCheck()
	}
}

func (c *cell) scheduleWaitCheck() {
	c.wait.timer = c.system.progressClock.AfterFunc(c.hangLimit()/waitChecks, func() {
		c.mailbox.PostSystemMessage(checkWait{})
	})
}

func (c *cell) onCheckWait() {
	if c.phase != alive {
		return
	}
	w := c.wait
	w.timer = nil
	if what, position := w.waiter.Waiting(); what != w.what || position != w.position {
		c.watchWait()
		return
	}
	if c.system.diskSlow.Load() || c.system.watchdog.behind.Load() {
		w.checks = min(w.checks, waitChecks/2) // The message gets some time after the delay has ended.
	} else if w.checks++; w.checks >= waitChecks && c.system.Now().Sub(w.since).Abs() >= c.hangLimit() {
		c.kind.hangs.Inc()
		panic(&HangError{Actor: c.path(), Doing: "waiting for " + w.what, For: c.hangLimit()})
	}
	c.scheduleWaitCheck()
}

func (c *cell) hangLimit() time.Duration { return max(c.hang.After, c.system.hangAfter) }
