package fetcher

import (
	"sync/atomic"
	"time"
)

// minLimitedBytes is the smallest response that a limit asks for. A source sends one batch in any case.
const minLimitedBytes = 16 << 10

// Limiter paces the fetchers of one mirror on one node. They fetch on credit, and wait until it is paid off.
// The zero value has no limit. It is safe for concurrent use.
//
// A rate.Limiter does not fit. It refuses a charge above its burst, and a response can have any size. It also
// earns the same time twice when responses are charged in another order than their fetches were sent.
type Limiter struct {
	rate   atomic.Int64 // bytes per second; 0: no limit
	paidAt atomic.Int64 // Unix nanoseconds
}

// SetRate sets the bytes per second, or no limit for 0. The debt at another rate is forgiven.
func (l *Limiter) SetRate(rate int64) {
	if l.rate.Swap(rate) != rate {
		l.paidAt.Store(0)
	}
}

// wait returns how long it is until the next fetch.
func (l *Limiter) wait(now time.Time) time.Duration {
	if l.rate.Load() == 0 {
		return 0
	}
	return time.Duration(max(l.paidAt.Load()-now.UnixNano(), 0))
}

// size returns the size of the next response, so that all lanes together take about half a second of the
// rate.
func (l *Limiter) size(most int32) int32 {
	if rate := l.rate.Load(); rate > 0 {
		return int32(min(int64(most), max(rate/(2*Lanes), minLimitedBytes)))
	}
	return most
}

// charge notes the bytes of a response to a fetch that was sent at a time.
func (l *Limiter) charge(sent time.Time, bytes int) {
	rate := l.rate.Load()
	for rate > 0 && bytes > 0 {
		cost, before := int64(float64(bytes)/float64(rate)*float64(time.Second)), l.paidAt.Load()
		if l.paidAt.CompareAndSwap(before, max(before, sent.UnixNano())+cost) {
			return
		}
	}
}
