package workers

import (
	"testing"
	"time"
)

func TestPausesAddUpToTheRetryPeriodWithAnyDeliveryLimit(t *testing.T) {
	for limit := 2; limit <= 25; limit++ {
		options, sum := Options{RetryPeriod: defaultRetryPeriod}, time.Duration(0)
		for delivery := 1; delivery < limit; delivery++ {
			sum += options.backoff(delivery, limit)
		}
		if sum < defaultRetryPeriod-time.Millisecond || sum > defaultRetryPeriod+5*time.Second {
			t.Errorf("%d deliveries: the pauses add up to %v, want %v", limit, sum, defaultRetryPeriod)
		}
	}
}

func TestPausesAreThoseOfTheManual(t *testing.T) {
	for _, test := range []struct {
		options Options
		seconds []time.Duration
	}{
		{Options{RetryPeriod: defaultRetryPeriod}, []time.Duration{1, 6, 43, 309}},
		{Options{RetryPeriod: defaultRetryPeriod}, []time.Duration{9, 351}},
		{Options{RetryPeriod: 80 * time.Second, RetryDelay: 10 * time.Second}, []time.Duration{10, 10, 20, 40}},
		{Options{RetryPeriod: time.Second, RetryDelay: 10 * time.Second}, []time.Duration{10, 10}},
		{Options{RetryPeriod: -1}, []time.Duration{0, 0}},
	} {
		for i, want := range test.seconds {
			got := test.options.backoff(i+1, len(test.seconds)+1).Round(time.Second)
			if got != want*time.Second {
				t.Errorf("pause %d of %v: got %v", i+1, test.seconds, got)
			}
		}
	}
}
