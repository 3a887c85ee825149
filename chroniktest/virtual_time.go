package chroniktest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// drainTime is how long the clock runs on after a test, so that goroutines which only wait for a timeout can
// end.
const drainTime = 2 * time.Minute

// InVirtualTime is like synctest.Test, and explains what goes wrong with virtual time. If goroutines outlive
// the test, it fails with their stacks. If the clock stands still because a goroutine waits for a mutex or
// loops without a pause, the test binary ends with a panic that shows that goroutine.
func InVirtualTime(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	var watchdog watchdog
	ended := make(chan struct{})
	defer close(ended)
	go watchdog.watch(t.Name(), ended)
	defer func() {
		if reason := recover(); reason != nil { // synctest panics when all goroutines of a bubble wait for ever.
			t.Errorf("%v:\n\n%s", reason, strings.Join(watchdog.goroutines(), "\n\n"))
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

const (
	// beatEvery is how often a bubble shows the watchdog that its clock advances.
	beatEvery = 100 * time.Millisecond
	// The watchdog checks once a second, in real time. It gives up after blockedChecks without a beat if all
	// goroutines were blocked at each of them, and otherwise after busyChecks.
	blockedChecks, busyChecks = 10, 120
)

// watchdog detects, from outside a synctest bubble, that the virtual clock has stopped advancing.
type watchdog struct {
	bubble atomic.Value // has the string by which the stack traces of the bubble's goroutines name it
	beats  atomic.Int64
}

// beat runs inside the bubble.
func (w *watchdog) beat(end <-chan struct{}) {
	ticker := time.NewTicker(beatEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			w.beats.Add(1)
		case <-end:
			return
		}
	}
}

// watch runs outside the bubble. It panics, because nothing else can end a bubble whose clock stands still.
func (w *watchdog) watch(test string, ended <-chan struct{}) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var before int64
	var blocked []string // are the stacks at the last check, if all of them were blocked
	for still, unchanged := 0, 0; still < busyChecks && unchanged < blockedChecks; {
		select {
		case <-ended:
			return
		case <-ticker.C:
		}
		if beats := w.beats.Load(); beats != before {
			before, still, unchanged = beats, 0, 0
		} else if still++; still > blockedChecks { // A dump of the stacks stops the world, so it waits until then.
			stacks := w.goroutines()
			if unchanged++; slices.ContainsFunc(stacks, isBusy) || !slices.Equal(stacks, blocked) {
				unchanged = 0
			}
			blocked = stacks
		}
	}
	panic(w.standstill(test))
}

func header(stack string) string {
	first, _, _ := strings.Cut(stack, "\n")
	return first
}

func isDurablyBlocked(stack string) bool { return strings.Contains(header(stack), "(durable)") }

func isBusy(stack string) bool {
	return !isDurablyBlocked(stack) && !strings.Contains(header(stack), "Mutex.")
}

// standstill reports the goroutines that keep the clock from advancing, and then the others of the bubble,
// one of which may hold the mutex that the first ones wait for.
func (w *watchdog) standstill(test string) string {
	var suspects, others []string
	advice := " A program of Broker.Go or Broker.Embed must return when Process.Context ends."
	for _, stack := range w.goroutines() {
		if isDurablyBlocked(stack) {
			others = append(others, stack)
			continue
		}
		if suspects = append(suspects, stack); !isBusy(stack) && strings.Contains(stack, "/pkg/kgo.") {
			advice = ` Run "go test -tags synctests", which makes franz-go use channels as its mutexes.`
		}
	}
	return fmt.Sprintf("the virtual clock of %s stands still at %v.%s These goroutines loop without a pause "+
		"or wait for a mutex:\n\n%s\n\nThe other goroutines of the test:\n\n%s",
		test, time.Duration(w.beats.Load())*beatEvery, advice,
		strings.Join(suspects, "\n\n"), strings.Join(others, "\n\n"))
}

// goroutines returns the stack traces of the bubble.
func (w *watchdog) goroutines() (stacks []string) {
	all := make([]byte, 64<<20)
	for stack := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if bubbleOf(stack) == w.bubble.Load() {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

func currentBubble() string {
	own := make([]byte, 1<<10)
	return bubbleOf(string(own[:runtime.Stack(own, false)]))
}

// bubbleOf returns "3" for a stack trace that begins with "goroutine 9 [select (durable), synctest bubble
// 3]:", and "" for that of a goroutine outside all bubbles.
func bubbleOf(stack string) string {
	_, rest, _ := strings.Cut(header(stack), "synctest bubble ")
	return rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
}
