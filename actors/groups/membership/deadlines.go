package membership

import "time"

// Deadlines notes the first of the deadlines that a group sets for its members, so that a caller that already
// has a tick for the older ones need not look at all members.
type Deadlines struct{ first time.Time }

// Set notes a deadline that is being set, and returns it.
func (d *Deadlines) Set(deadline time.Time) time.Time {
	d.first = First(d.first, deadline)
	return deadline
}

// Sooner returns the first of the deadlines that were set since the previous call, zero if there are none.
func (d *Deadlines) Sooner() time.Time {
	first := d.first
	d.first = time.Time{}
	return first
}

// First returns the first of some deadlines. Zero stands for none.
func First(deadlines ...time.Time) time.Time {
	var first time.Time
	for _, one := range deadlines {
		if !one.IsZero() && (first.IsZero() || one.Before(first)) {
			first = one
		}
	}
	return first
}

// Passed tells whether any of some deadlines is over.
func Passed(now time.Time, deadlines ...time.Time) bool {
	first := First(deadlines...)
	return !first.IsZero() && !now.Before(first)
}
