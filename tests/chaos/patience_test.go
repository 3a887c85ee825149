package chaos

import (
	"testing"
	"time"
)

// longer returns how much time the next attempt gets: more, since the machine may be busy, but never more than there
// is. A node that is being repaired refuses dozens of attempts at once, and after as many doublings the time would be
// negative, and every further attempt over before it begins.
func longer(within time.Duration) time.Duration { return min(2*within, patience) }

// TestNoAttemptIsOverBeforeItBegins, however many were refused before it.
func TestNoAttemptIsOverBeforeItBegins(t *testing.T) {
	within := time.Second
	for attempt := range 100 {
		if within < time.Second || within > patience {
			t.Fatalf("attempt %d gets %v, want between %v and %v", attempt, within, time.Second, patience)
		}
		within = longer(within)
	}
}
