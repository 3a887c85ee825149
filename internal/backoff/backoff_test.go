package backoff

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestPausesDoubleFromMinToMax(t *testing.T) {
	for policy, pauses := range map[Policy][]time.Duration{
		{Min: 10, Max: 75}:                 {10, 20, 40, 75, 75},
		{Min: 10, Max: 41}:                 {10, 20, 40, 41, 41},
		{Min: 10, Max: 5}:                  {10, 10},
		{Min: 10}:                          {10, 10},
		{Max: 10}:                          {0, 0},
		{Min: 1 << 61, Max: math.MaxInt64}: {1 << 61, 1 << 62, math.MaxInt64, math.MaxInt64},
	} {
		var pause time.Duration
		for retries, want := range pauses {
			if pause = policy.Next(pause); pause != want || policy.Pause(retries) != want {
				t.Errorf("%+v after %d retries: got %d from Next and %d from Pause, want %d",
					policy, retries, pause, policy.Pause(retries), want)
			}
		}
		if got := policy.Pause(math.MaxInt); got != pause {
			t.Errorf("%+v after the most retries: got %d, want %d", policy, got, pause)
		}
	}
}

func TestSleepEndsWithThePauseOrTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(began) != time.Second {
			t.Errorf("got %v after %v, want nil after a second", err, time.Since(began))
		}
		if err := Sleep(ctx, time.Hour); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Minute {
			t.Errorf("got %v after %v, want the deadline after a minute", err, time.Since(began))
		}
	})
}
