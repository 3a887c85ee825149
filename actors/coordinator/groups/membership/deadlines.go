package membership

import "time"

// FenceRetryDelay is the delay before a member is fenced again if its removal could not be written.
const FenceRetryDelay = time.Second

// Deadlines tracks the earliest of the deadlines that a group has recently set for its members.
type Deadlines struct{ first time.Time }

// SetDeadline notes a deadline that is being set, and returns it.
func (d *Deadlines) SetDeadline(deadline time.Time) time.Time {
	d.first = First(d.first, deadline)
	return deadline
}

// NextNewDeadline returns the earliest deadline that was set since the previous call, or zero if there is
// none. A caller that has already scheduled a tick for the older deadlines uses it to avoid scanning all
// members.
func (d *Deadlines) NextNewDeadline() time.Time {
	first := d.first
	d.first = time.Time{}
	return first
}

// First returns the earliest non-zero deadline, or zero if there is none.
func First(deadlines ...time.Time) time.Time {
	var first time.Time
	for _, one := range deadlines {
		if !one.IsZero() && (first.IsZero() || one.Before(first)) {
			first = one
		}
	}
	return first
}

// Passed reports whether any non-zero deadline has expired.
func Passed(now time.Time, deadlines ...time.Time) bool {
	first := First(deadlines...)
	return !first.IsZero() && !now.Before(first)
}
