package broker

import (
	"sync/atomic"
	"time"
)

// elections counts the partition leader changes of the cluster in each minute of the last hour. One
// goroutine writes it, and any goroutine may read it.
type elections struct {
	minutes [60]atomic.Uint64 // the minute since 1970 in the upper half, the count in the lower
}

func (e *elections) note(now time.Time) {
	minute := uint64(now.Unix() / 60)
	slot := &e.minutes[minute%uint64(len(e.minutes))]
	if slot.Load()>>32 != minute {
		slot.Store(minute << 32)
	}
	slot.Add(1)
}

// lastHour returns the number of leader changes in the hour before now.
func (e *elections) lastHour(now time.Time) int {
	minute, sum := uint64(now.Unix()/60), 0
	for i := range e.minutes {
		if one := e.minutes[i].Load(); one>>32+uint64(len(e.minutes)) > minute {
			sum += int(uint32(one))
		}
	}
	return sum
}
