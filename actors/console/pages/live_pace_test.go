package pages

import (
	"slices"
	"testing"
	"time"
)

func TestOnlyAPageThatStaysSlowIsPaused(t *testing.T) {
	var times renderTimes
	var got []time.Duration
	for _, took := range []time.Duration{5, 1000, 1000, 1000, 900, 6} {
		got = append(got, times.cost(took))
	}
	if want := []time.Duration{0, 0, 0, 5, 900, 6}; !slices.Equal(got, want) {
		t.Errorf("got the costs %v, want %v", got, want)
	}
}
