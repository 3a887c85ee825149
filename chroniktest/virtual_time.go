package chroniktest

import (
	"testing"
	"testing/synctest"
	"time"
)

// drainTime is how long the clock runs on after a test, so that goroutines which only wait for a timeout can
// end.
const drainTime = 2 * time.Minute

// InVirtualTime is like synctest.Test, and explains what goes wrong with virtual time. If goroutines outlive
// the test, it fails and names them. If the clock stands still because a goroutine waits for a mutex or a
// socket, or loops without a pause, it names that goroutine and ends the test binary. With CHRONIKTEST_LOG=1
// it prints the stacks too.
func InVirtualTime(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	var watchdog watchdog
	ended := make(chan struct{})
	defer close(ended)
	go watchdog.watch(t.Name(), ended)
	defer func() {
		if reason := recover(); reason != nil { // synctest panics when all goroutines of a bubble wait for ever.
			stacks, _ := watchdog.goroutines()
			t.Errorf("chroniktest: %v:\n%sIf a library keeps them for the whole process, give Chaos the option "+
				"chroniktest.RealTime().\n%s", reason, summarize(stacks), stacksOnRequest(stacks))
		}
	}()
	skipped := false // synctest reports a skipped test as passed.
	synctest.Test(t, func(t *testing.T) {
		defer func() { skipped = t.Skipped() }()
		watchdog.bubble.Store(currentBubble())
		drained := make(chan struct{})
		go watchdog.beat(drained)
		t.Cleanup(func() { // It is registered first, so it runs last.
			time.Sleep(drainTime)
			close(drained)
		})
		test(t)
	})
	if skipped {
		t.SkipNow()
	}
}
