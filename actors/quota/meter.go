package quota

import (
	"math"
	"sync/atomic"
	"time"
)

// meter is the token bucket of one entity. paid is the time, since the Manager was created, at which the
// entity's past usage is paid for.
type meter struct {
	paid atomic.Int64
	rate float64 // the limit at which use is charged; a meter is replaced when its limit changes
}

// gone marks a meter that was removed from the table. An Account that still holds it must look up a new one.
const gone = math.MinInt64

// maxDebt bounds a meter's debt, and so the throttle time. Kafka, too, forgets a client after an hour of
// inactivity.
const maxDebt = time.Hour

// charge adds cost to the debt, and returns by how much the debt then exceeds burst. The client is throttled
// if that is positive. ok is false if the meter is gone.
func (m *meter) charge(now, cost, burst time.Duration) (over time.Duration, ok bool) {
	for {
		old := m.paid.Load()
		if old == gone {
			return 0, false
		}
		next := min(max(time.Duration(old), now)+cost, now+burst+maxDebt)
		if m.paid.CompareAndSwap(old, int64(next)) {
			return next - now - burst, true
		}
	}
}

// try adds cost to the debt unless the debt exceeds burst already. In that case it returns the excess.
func (m *meter) try(now, cost, burst time.Duration) (over time.Duration, ok bool) {
	for {
		old := m.paid.Load()
		if old == gone {
			return 0, false
		}
		from := min(max(time.Duration(old), now), now+burst+maxDebt)
		if from-now > burst {
			return from - now - burst, true
		}
		if m.paid.CompareAndSwap(old, int64(from+cost)) {
			return 0, true
		}
	}
}

// retire marks the meter as gone if it has no debt, and reports whether it did.
func (m *meter) retire(now time.Duration) bool {
	old := m.paid.Load()
	return old <= int64(now) && m.paid.CompareAndSwap(old, gone)
}

// successor marks the meter as gone, and returns a meter with its debt for another rate. At a higher rate
// the unpaid amount takes less time. At a lower rate it takes the same time as before: a second's use of a
// high limit would otherwise block a client for an hour, although it has kept to that limit.
func (m *meter) successor(now time.Duration, rate float64) *meter {
	debt := max(0, time.Duration(m.paid.Swap(gone))-now)
	next := &meter{rate: rate}
	next.paid.Store(int64(now + time.Duration(float64(debt)*min(1, m.rate/rate))))
	return next
}
