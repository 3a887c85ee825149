package backoff

import (
	"context"
	"time"
)

// Policy is an exponential backoff: the first pause is Min, and each further pause is twice as long, up to
// Max. If Max is less than Min, every pause is Min.
type Policy struct {
	Min, Max time.Duration
}

// Next returns the pause that follows previous, which is 0 before the first pause.
func (p Policy) Next(previous time.Duration) time.Duration {
	return max(p.Min, p.double(previous, 1))
}

// Pause returns the pause after a number of earlier retries, which is 0 for the first pause.
func (p Policy) Pause(retries int) time.Duration {
	return max(p.Min, p.double(p.Min, retries))
}

// double doubles a pause a number of times, up to Max. It compares first, because the product may overflow.
func (p Policy) double(pause time.Duration, times int) time.Duration {
	if pause > p.Max>>times {
		return p.Max
	}
	return pause << times
}

// Sleep waits for the pause, and returns the error of ctx if ctx ends first. Actors must not call it.
func Sleep(ctx context.Context, pause time.Duration) error {
	select {
	case <-time.After(pause):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
