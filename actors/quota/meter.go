package quota

import (
	"math"
	"sync/atomic"
	"time"
)

// meter says until when the use of an entity is paid for, as the time since the Book began.
type meter struct {
	paid atomic.Int64
	rate float64 // the limit at which use is charged; a meter is replaced when its limit changes
}

// gone is the state of a meter that is not in the table any more; who still has it looks for the new one.
const gone = math.MinInt64

// maxDebt bounds how far ahead a meter can be, and so how long anybody is held: Kafka too forgets a client
// that was away for an hour.
const maxDebt = time.Hour

// charge adds the time that something costs, and returns by how much more than the credit is unpaid then; 0
// or less: nobody has to wait. It returns false for a meter that is gone.
func (m *meter) charge(now, cost, credit time.Duration) (over time.Duration, ok bool) {
	for {
		old := m.paid.Load()
		if old == gone {
			return 0, false
		}
		next := min(max(time.Duration(old), now)+cost, now+credit+maxDebt)
		if m.paid.CompareAndSwap(old, int64(next)) {
			return next - now - credit, true
		}
	}
}

// try is charge unless more than the credit is unpaid already: then it adds nothing and returns by how much.
func (m *meter) try(now, cost, credit time.Duration) (over time.Duration, ok bool) {
	for {
		old := m.paid.Load()
		if old == gone {
			return 0, false
		}
		from := min(max(time.Duration(old), now), now+credit+maxDebt)
		if from-now > credit {
			return from - now - credit, true
		}
		if m.paid.CompareAndSwap(old, int64(from+cost)) {
			return 0, true
		}
	}
}

// retire makes the meter gone if everything is paid for.
func (m *meter) retire(now time.Duration) bool {
	old := m.paid.Load()
	return old <= int64(now) && m.paid.CompareAndSwap(old, gone)
}

// successor makes the meter gone, and returns a meter with its debt for another rate. At a higher rate the
// unpaid amount takes less time. At a lower rate it takes the same time as before: a second's use of a high
// limit would otherwise block a client for an hour, although it has kept to that limit.
func (m *meter) successor(now time.Duration, rate float64) *meter {
	debt := max(0, time.Duration(m.paid.Swap(gone))-now)
	next := &meter{rate: rate}
	next.paid.Store(int64(now + time.Duration(float64(debt)*min(1, m.rate/rate))))
	return next
}
