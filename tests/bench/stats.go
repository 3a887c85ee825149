package bench

import (
	"fmt"
	"slices"
	"time"
)

// Median returns the median of values, or 0 if there are none. It does not reorder values.
func Median(values []float64) float64 { return Percentile(values, 0.5) }

// Percentile returns the interpolated quantile of values for a share from 0 to 1, or 0 if there are no
// values.
func Percentile(values []float64, share float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	at := share * float64(len(sorted)-1)
	low := int(at)
	high := min(low+1, len(sorted)-1)
	return sorted[low] + (at-float64(low))*(sorted[high]-sorted[low])
}

// Summarize computes RoundTrips from the latency of each request.
func Summarize(took []time.Duration, elapsed time.Duration) RoundTrips {
	microseconds := make([]float64, len(took))
	for i, one := range took {
		microseconds[i] = float64(one.Nanoseconds()) / 1e3
	}
	return RoundTrips{
		Requests: len(took), Seconds: elapsed.Seconds(),
		P50: Median(microseconds), P99: Percentile(microseconds, 0.99),
	}
}

// Spread computes the percentiles of the latencies in took.
func Spread(took []time.Duration) Latency {
	sorted := slices.Clone(took)
	slices.Sort(sorted)
	at := func(share float64) float64 {
		if len(sorted) == 0 {
			return 0
		}
		return float64(sorted[int(share*float64(len(sorted)-1))].Nanoseconds()) / 1e3
	}
	return Latency{P50: at(0.5), P99: at(0.99), P999: at(0.999), Max: at(1)}
}

// Digits formats value with three significant digits, or two below 1. It keeps all digits before the point.
func Digits(value float64) string {
	switch {
	case value >= 100 || value == float64(int64(value)):
		return fmt.Sprintf("%.0f", value)
	case value >= 10:
		return fmt.Sprintf("%.1f", value)
	case value >= 1:
		return fmt.Sprintf("%.2f", value)
	}
	return fmt.Sprintf("%.2g", value)
}
