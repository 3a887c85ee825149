package lab

import (
	"context"
	"errors"
	"time"
)

// Until calls ask until it returns nil. It fails the test at the deadline, or when ask returns a Permanent
// error.
func (c *Cluster) Until(within time.Duration, what string, ask func(context.Context) error) {
	c.t.Helper()
	begun := time.Now()
	if err := Poll(c.t.Context(), within, ask); err != nil {
		c.t.Fatalf("%s: gave up after %s: %v", what, time.Since(begun).Round(time.Millisecond), err)
	}
}

// Between two calls Poll pauses for a fifth of the time that it has waited, within these limits. A short wait
// therefore ends promptly, and a long one takes little CPU time from the nodes.
const shortestPause, longestPause = 2 * time.Millisecond, 500 * time.Millisecond

// Poll calls ask until it returns nil or a Permanent error. At the deadline it returns the last error.
func Poll(parent context.Context, within time.Duration, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(parent, within)
	defer cancel()
	var last error
	for begun := time.Now(); ; {
		err := ask(ctx)
		if err == nil || errors.As(err, new(permanent)) {
			return err
		}
		if ctx.Err() == nil || last == nil {
			last = err // An error after the deadline reports only the deadline.
		}
		Pass(ctx, min(max(time.Since(begun)/5, shortestPause), longestPause))
		if ctx.Err() != nil {
			return last
		}
	}
}

// Permanent marks an error that another attempt cannot cure, so that Poll returns it at once. It returns nil
// for nil.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return permanent{err}
}

type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

// Pass sleeps. It is for the length of a fault and the pace of a load. To wait for an event, use Until.
func Pass(ctx context.Context, stretch time.Duration) {
	select {
	case <-time.After(stretch):
	case <-ctx.Done():
	}
}
