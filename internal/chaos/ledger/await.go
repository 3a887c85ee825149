package ledger

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Wait says how long to wait for the records of a program that still runs.
type Wait struct {
	// Patience ends the wait for missing records when no record has arrived for this long.
	Patience time.Duration
	// Watch is how long the wait goes on after all records have arrived, for duplicates to show.
	Watch time.Duration
	// Pause is the longest time between two readings.
	Pause time.Duration
	// IsCaughtUp, if set, reports whether the program says that it has no work left. That ends Watch, and
	// Linger takes the place of Patience: the time for the records that the program still holds.
	IsCaughtUp func() bool
	Linger     time.Duration
}

// longestWait ends the wait for ledgers that never stop growing.
const longestWait = 30 * time.Minute

// Until returns both ledgers once got has all of sent, or has stopped growing. read should take sent first,
// because a producer may still run.
func (w Wait) Until(
	ctx context.Context, read func() (sent, got []Entry, err error),
) (sent, got []Entry, err error) {
	begun := time.Now()
	grown, worked := begun, begun
	var completed time.Time // is when got first had all of sent
	for pause := time.Millisecond; ; pause = min(2*pause, w.Pause) {
		before, isCaughtUp := len(got), w.IsCaughtUp != nil && w.IsCaughtUp()
		if sent, got, err = read(); err != nil {
			return nil, nil, err
		}
		if len(got) != before {
			grown = time.Now()
		}
		if len(got) != before || !isCaughtUp {
			worked = time.Now()
		}
		complete := len(sent) > 0 && NoneLost(sent, got) == nil
		if complete && completed.IsZero() {
			completed = time.Now()
		}
		switch {
		case complete && (isCaughtUp || time.Since(completed) >= w.Watch),
			!isCaughtUp && time.Since(grown) >= w.Patience,
			isCaughtUp && time.Since(worked) >= w.Linger:
			return sent, got, nil
		case time.Since(begun) >= longestWait:
			return nil, nil, errors.Join(NoneLost(sent, got), fmt.Errorf(
				"records still arrive after %v; end the producer before the assertion", longestWait))
		}
		if err := backoff.Sleep(ctx, pause); err != nil {
			return nil, nil, err
		}
	}
}
