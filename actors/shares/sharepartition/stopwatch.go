package sharepartition

import "time"

// stopwatch is the time that locks are counted in. It never goes back: by the time of day, a clock that is
// set back would keep records locked for as long as it had been ahead.
type stopwatch struct {
	read   time.Time // when it was looked at last; zero: never
	passed time.Duration
}

// at returns how much time has passed since the first call.
func (s *stopwatch) at(now time.Time) time.Duration {
	if !s.read.IsZero() {
		s.passed += max(0, now.Sub(s.read))
	}
	s.read = now
	return s.passed
}
