package throttle

import (
	"cmp"
	"context"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// Move is the current limit of a transfer to a replica that the reconciler adds. The sender enforces it for
// both nodes, because only the sender knows how fast the partition grows.
type Move struct {
	// PerSecond is the rate in bytes of all moves from the sender, and Receiver that of all moves to the
	// receiver. A Receiver of 0 stands for PerSecond.
	PerSecond, Receiver int64
	// Incoming is the number of transfers that share the rate of the receiver; at least 1.
	Incoming int64
	// Exempt returns how many of the given bytes may be sent without counting against the rate.
	Exempt func(bytes int64) int64
	// Sent, which may be nil, is told of the bytes that have counted against the rate.
	Sent func(bytes int64)
}

// MoveLimit returns the current limit of a transfer, or false if the transfer is not for a throttled move.
type MoveLimit func() (Move, bool)

// SlowMove is like Slow for the sender of a move.
func (t *Throttle) SlowMove(
	ctx context.Context, source applier.SnapshotSource, limit MoveLimit,
) applier.SnapshotSource {
	return &throttledSource{source, func(bytes int64) error { return t.waitForMove(ctx, bytes, limit) }}
}

func (t *Throttle) waitForMove(ctx context.Context, bytes int64, limit MoveLimit) error {
	for bytes > 0 {
		move, throttled := limit()
		if !throttled {
			return nil
		}
		if bytes -= move.Exempt(bytes); bytes == 0 {
			return nil
		}
		share := max(cmp.Or(move.Receiver, move.PerSecond)/move.Incoming, 1)
		step := min(bytes, max(share/stepsPerSecond, 1))
		bytes -= step
		if backoff.Sleep(ctx, max(t.take(step, move.PerSecond), timeFor(step, share))) != nil {
			return context.Cause(ctx)
		}
		if move.Sent != nil {
			move.Sent(step)
		}
	}
	return nil
}

// timeFor returns how long bytes take at a rate.
func timeFor(bytes, perSecond int64) time.Duration {
	return time.Duration(float64(bytes) / float64(perSecond) * float64(time.Second))
}
