package kit

import "time"

// Alarm is a timer of which at most one runs. The zero value is not set.
type Alarm struct{ timer *timer }

// Set replaces the delay and the message.
func (a *Alarm) Set(c *Context, after time.Duration, message any) {
	a.Stop()
	a.timer = c.cell.start(after, 0, message)
}

// Stop cancels the message, like Timer.Stop.
func (a *Alarm) Stop() {
	if a.timer != nil {
		a.timer.Stop()
		a.timer = nil
	}
}

// IsSet reports whether the message will come.
func (a *Alarm) IsSet() bool { return a.timer != nil && a.timer.running }

// Reminder is an Alarm that repeats its message about once a second, until the actor sets it anew or stops
// it. So an actor that cannot act on the message yet is reminded of it.
type Reminder struct{ Alarm }

// Set replaces the delay and the message.
func (r *Reminder) Set(c *Context, after time.Duration, message any) {
	r.Stop()
	r.timer = c.cell.start(after, time.Second, message)
}
