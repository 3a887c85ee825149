package steps

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Alarm gathers many reasons to do something into one message, at the earliest of their times. The message
// comes again until the actor calls Stop. The zero value is not set.
type Alarm struct {
	at       time.Time
	reminder kit.Reminder
}

// Within has the message sent after a time at the latest.
func (a *Alarm) Within(c *kit.Context, after time.Duration, message any) {
	if at := c.Now().Add(after); !a.reminder.IsSet() || at.Before(a.at) {
		a.at = at
		a.reminder.Set(c, after, message)
	}
}

// Stop forgets all reasons.
func (a *Alarm) Stop() { a.reminder.Stop() }
