package pace

import (
	"cmp"
	"time"
)

// periods is the number of parts into which a Trend divides its window.
const periods = 4

// Trend tells whether a backlog has been growing for a whole window. Work becomes due in bursts and is done
// in passes, so it compares the lowest backlog of each quarter of the window with that of the quarter before.
// The zero value is ready for use. It is not safe for concurrent use.
type Trend struct {
	Window    time.Duration // the default is 20 minutes
	MinGrowth int64         // bytes in a window that count as growth; the default is 256 MiB

	begun  time.Time // of the current period
	lowest int64     // in the current period
	lows   []int64   // of the last complete periods, oldest first; at most periods+1
}

// Observe records the backlog at a time.
func (t *Trend) Observe(now time.Time, backlog int64) {
	switch {
	case t.begun.IsZero():
		t.begun, t.lowest = now, backlog
	case now.Sub(t.begun) >= cmp.Or(t.Window, 20*time.Minute)/periods:
		t.lows = append(t.lows[max(0, len(t.lows)-periods):], t.lowest)
		t.begun, t.lowest = now, backlog
	default:
		t.lowest = min(t.lowest, backlog)
	}
}

// Growing reports whether the backlog has risen in every period of the last window, and has not fallen back
// since. Each period must bring half of its share of MinGrowth and a fiftieth of the backlog's total rise, so
// a backlog that levels off does not count.
func (t *Trend) Growing() bool {
	if len(t.lows) <= periods || t.lowest < t.lows[periods] {
		return false
	}
	minGrowth, rise := cmp.Or(t.MinGrowth, 256<<20), t.lows[periods]-t.lows[0]
	for i := range periods {
		if t.lows[i+1]-t.lows[i] < max(1, minGrowth/periods/2, rise/50) {
			return false
		}
	}
	return rise >= minGrowth
}
