package chaos

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// beatEvery is how often a bubble shows the watchdog that its clock advances.
const beatEvery = 100 * time.Millisecond

// drainTime is how long the clock of a bubble runs on after its test, so that goroutines which only wait for a
// timeout can end.
const drainTime = 2 * time.Minute

// inVirtualTime is like inBubble, and runs in parallel with other tests.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	inBubble(t, test)
}

// runInVirtualTime runs a subtest with inVirtualTime.
func runInVirtualTime(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { inVirtualTime(t, test) })
}

// inBubble runs a test in a bubble of testing/synctest. The test fails if goroutines outlive it. If the
// virtual clock stands still, the test binary ends with a report of the cause.
func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if !channelMutexes {
		t.Skip("needs -tags synctests, without which a mutex of franz-go stops the virtual clock")
	}
	var watchdog watchdog
	ended := make(chan struct{})
	defer close(ended)
	go watchdog.watch(t.Name(), ended)
	defer func() {
		if reason := recover(); reason != nil { // synctest panics when all goroutines of a bubble wait for ever
			t.Errorf("%v:\n\n%s", reason, strings.Join(watchdog.goroutines(), "\n\n"))
		}
	}()
	skipped := false // synctest reports a skipped test as passed.
	synctest.Test(t, func(t *testing.T) {
		defer func() { skipped = t.Skipped() }()
		watchdog.bubble.Store(currentBubble())
		drained := make(chan struct{})
		go watchdog.beat(drained)
		t.Cleanup(func() { // it is registered first, so it runs last
			time.Sleep(drainTime)
			close(drained)
		})
		test(t)
	})
	if skipped {
		t.SkipNow()
	}
}

// watchdog detects, from outside a synctest bubble, that the virtual clock has stopped advancing.
type watchdog struct {
	bubble atomic.Value // string: how the stack traces of the bubble's goroutines name it
	beats  atomic.Int64
}

// beat runs inside the bubble.
func (p *watchdog) beat(end <-chan struct{}) {
	ticker := time.NewTicker(beatEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.beats.Add(1)
		case <-end:
			return
		}
	}
}

// watch runs outside the bubble. It panics when there was no beat for kittest.Deadline, because nothing else can end a
// bubble whose clock stands still.
func (p *watchdog) watch(test string, ended <-chan struct{}) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for before, advanced := int64(0), time.Now(); time.Since(advanced) < kittest.Deadline; {
		select {
		case <-ended:
			return
		case <-ticker.C:
		}
		if beats := p.beats.Load(); beats != before {
			before, advanced = beats, time.Now()
		}
	}
	panic(p.standstill(test))
}

// standstill reports the goroutines that keep the clock from advancing, and then the others of the bubble, one of
// which may hold the mutex that the first ones wait for.
func (p *watchdog) standstill(test string) string {
	var suspects, others []string
	for _, stack := range p.goroutines() {
		if header, _, _ := strings.Cut(stack, "\n"); strings.Contains(header, "(durable)") {
			others = append(others, stack)
		} else {
			suspects = append(suspects, stack)
		}
	}
	return fmt.Sprintf("the virtual clock of %s stands still at %v. These goroutines loop without a pause or wait "+
		"for a mutex:\n\n%s\n\nThe other goroutines of the test:\n\n%s", test, time.Duration(p.beats.Load())*beatEvery,
		strings.Join(suspects, "\n\n"), strings.Join(others, "\n\n"))
}

// goroutines returns the stack traces of the bubble.
func (p *watchdog) goroutines() (stacks []string) {
	all := make([]byte, 64<<20)
	for stack := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if bubbleOf(stack) == p.bubble.Load() {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

func currentBubble() string {
	own := make([]byte, 1<<10)
	return bubbleOf(string(own[:runtime.Stack(own, false)]))
}

// bubbleOf returns "3" for a stack trace that begins with "goroutine 9 [select (durable), synctest bubble 3]:", and
// "" for that of a goroutine outside all bubbles.
func bubbleOf(stack string) string {
	header, _, _ := strings.Cut(stack, "\n")
	_, rest, _ := strings.Cut(header, "synctest bubble ")
	return rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
}
