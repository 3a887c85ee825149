package pace

import (
	"sync/atomic"
	"time"
)

// Meter sums the latencies of the clients' writes to one disk. Any number of Pacers may read it, and it is
// safe for concurrent use. A nil Meter records nothing.
type Meter struct{ count, nanoseconds atomic.Int64 }

// Observe records the latency of one write.
func (m *Meter) Observe(latency time.Duration) {
	if m != nil {
		m.nanoseconds.Add(int64(latency))
		m.count.Add(1)
	}
}

// reading is the state of a Meter at some time.
type reading struct{ count, nanoseconds int64 }

func (m *Meter) read() reading {
	if m == nil {
		return reading{}
	}
	return reading{m.count.Load(), m.nanoseconds.Load()}
}

// meanSince returns the mean latency between an earlier reading and r, or 0 if nothing was written.
func (r reading) meanSince(earlier reading) time.Duration {
	if r.count == earlier.count {
		return 0
	}
	return time.Duration((r.nanoseconds - earlier.nanoseconds) / (r.count - earlier.count))
}
