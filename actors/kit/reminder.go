package kit

import "time"

// Reminder is a timer for a message without which an actor would stand still. It sends the message after a
// delay, and then about once a second until the actor stops it. The zero value is not set.
type Reminder struct{ timer Timer }

// Set replaces the delay and the message.
func (r *Reminder) Set(c *Context, after time.Duration, message any) {
	r.Stop()
	r.timer = c.cell.start(after, time.Second, message)
}

// Stop ends the messages, like Timer.Stop.
func (r *Reminder) Stop() {
	if r.timer != nil {
		r.timer.Stop()
		r.timer = nil
	}
}

// IsSet reports whether the message will come.
func (r *Reminder) IsSet() bool { return r.timer != nil }
