package sharepartition

import "time"

// stopwatch is the monotonic clock of the acquisition locks. With wall-clock time, setting the clock back
// would extend every lock by the size of the jump.
type stopwatch struct {
	read   time.Time // time of the last call of at; zero before the first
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
