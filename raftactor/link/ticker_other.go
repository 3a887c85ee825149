//go:build !linux

package link

import "time"

// newTicker returns a ticker that ticks after first, and from then on at the interval every.
func newTicker(first, every time.Duration) (ticker, error) {
	return newRuntimeTicker(first, every), nil
}
