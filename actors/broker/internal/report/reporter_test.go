package report

import (
	"testing"
	"time"
)

// TestElectionsOfTheLastHour: what is older than an hour does not count any more.
func TestElectionsOfTheLastHour(t *testing.T) {
	var e Elections
	begun := time.Unix(1_800_000_000, 0)
	for minute := range 90 {
		e.Note(begun.Add(time.Duration(minute) * time.Minute))
		e.Note(begun.Add(time.Duration(minute) * time.Minute))
	}
	end := begun.Add(89 * time.Minute)
	if got := e.lastHour(end); got != 120 {
		t.Errorf("got %d, want 2 for each of 60 minutes", got)
	}
	if got := e.lastHour(end.Add(2 * time.Hour)); got != 0 {
		t.Errorf("got %d after two quiet hours, want 0", got)
	}
}
