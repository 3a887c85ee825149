package api

import (
	"math"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// cost returns the least CPU time that the calling thread needs for work in three runs. Other processes and
// the speed of the machine do not change the ratio of two costs, which tells linear work from quadratic work.
func cost(t *testing.T, work func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	used := func() time.Duration {
		var now unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now); err != nil {
			t.Fatal(err)
		}
		return time.Duration(now.Nano())
	}
	least := time.Duration(math.MaxInt64)
	for range 3 {
		before := used()
		work()
		least = min(least, used()-before)
	}
	return least
}

// wantLinear fails the test if work for 64 times as many items costs more than 16 times as much for each item.
// Quadratic work costs 64 times as much for each.
func wantLinear(t *testing.T, work func(items int)) {
	t.Helper()
	const few, times = 1000, 64
	small, large := cost(t, func() { work(few) }), cost(t, func() { work(few * times) })
	if large > 16*times*small {
		t.Errorf("%d items cost %v and %d items %v, want a cost by their number", few, small, few*times, large)
	}
}
