package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// retryTime is the time after the first failure of a request within which new attempts begin.
const retryTime = 10 * time.Second

// retryBackoff paces the attempts. Jitter takes up to half of each pause away.
var retryBackoff = backoff.Policy{Min: 50 * time.Millisecond, Max: 2 * time.Second}

// permanentError is a failure that a retry would meet again, and whose message needs no further explanation.
type permanentError struct{ error }

func (f permanentError) Unwrap() error { return f.error }

// exhausted is a transient failure that has outlasted retryTime. An enclosing retry does not repeat it.
type exhausted struct{ error }

func (e exhausted) Unwrap() error { return e.error }

// retry calls attempt until it succeeds, fails for a reason that is not transient, or has failed for
// retryTime. It is the only back-off for requests to a bucket of either kind. If ctx ends after a
// failure, that failure is returned, since it says more than the error of ctx.
func retry(ctx context.Context, transient func(error) bool, attempt func() error) error {
	var deadline time.Time
	var last error
	for pause := retryBackoff.Min; ; pause = retryBackoff.Next(pause) {
		err := attempt()
		if err != nil && ctx.Err() != nil {
			return cmp.Or(last, err)
		}
		if err == nil || conclusive(err) || !transient(err) {
			return err
		}
		if last = err; deadline.IsZero() {
			deadline = time.Now().Add(retryTime)
		}
		left := time.Until(deadline)
		if left <= 0 {
			return exhausted{err}
		}
		if backoff.Sleep(ctx, min(pause-rand.N(pause/2), left)) != nil {
			return err
		}
	}
}

// conclusive reports whether err ends the attempts with every kind of bucket.
func conclusive(err error) bool {
	_, isPermanent := errors.AsType[permanentError](err)
	_, isExhausted := errors.AsType[exhausted](err)
	return isPermanent || isExhausted || errors.Is(err, ErrExists) || errors.Is(err, ErrMissing)
}

// withContextError adds the error of ctx, if that has ended, to the cause of a failure.
func withContextError(ctx context.Context, cause error) error {
	if cause == nil || ctx.Err() == nil || errors.Is(cause, ctx.Err()) {
		return cause
	}
	return fmt.Errorf("%w (%w)", cause, ctx.Err())
}
