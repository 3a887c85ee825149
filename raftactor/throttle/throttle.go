package throttle

import (
	"context"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// Limit returns the current rate limit in bytes per second, which all transfers of a Throttle share.
// throttled is false if the transfer has no limit.
type Limit func() (perSecond int64, throttled bool)

// Throttle is a rate limiter that several snapshot transfers share. The zero value is ready to use.
//
// It keeps its debt as time. A rate.Limiter keeps it as bytes, so after the limit is lowered a transfer would
// sleep off the bytes of the others at the new rate, for hours, and not see the limit being raised again.
type Throttle struct {
	mu   sync.Mutex
	free time.Time // when all reservations so far end
}

// stepsPerSecond is how often a transfer re-reads its limit, and how finely concurrent transfers interleave.
const stepsPerSecond = 10

// Slow returns a source whose chunks come no faster than the limit allows, until ctx ends.
func (t *Throttle) Slow(
	ctx context.Context, source applier.SnapshotSource, limit Limit,
) applier.SnapshotSource {
	return &throttledSource{source, func(bytes int64) error { return t.wait(ctx, bytes, limit) }}
}

type throttledSource struct {
	applier.SnapshotSource
	wait func(bytes int64) error
}

// Next implements applier.SnapshotSource.
func (s *throttledSource) Next() ([]byte, error) {
	chunk, err := s.SnapshotSource.Next()
	if err != nil {
		return nil, err
	}
	if err := s.wait(int64(len(chunk))); err != nil {
		return nil, err
	}
	return chunk, nil
}

// wait blocks for the time that bytes take at the limit. A limit of 0 blocks until it is changed.
func (t *Throttle) wait(ctx context.Context, bytes int64, limit Limit) error {
	for bytes > 0 {
		perSecond, throttled := limit()
		if !throttled {
			return nil
		}
		step, pause := min(bytes, max(perSecond/stepsPerSecond, 1)), time.Second
		if perSecond > 0 {
			pause = t.take(step, perSecond)
			bytes -= step
		}
		if backoff.Sleep(ctx, pause) != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// take reserves the time that bytes need after everything reserved before, and returns when that is over.
func (t *Throttle) take(bytes, perSecond int64) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if t.free.Before(now) {
		t.free = now
	}
	t.free = t.free.Add(timeFor(bytes, perSecond))
	return t.free.Sub(now)
}
