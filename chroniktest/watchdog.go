package chroniktest

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// beatEvery is how often a bubble shows the watchdog that its clock advances.
	beatEvery = 100 * time.Millisecond
	// The watchdog checks once a second, in real time. It gives up after stuckChecks at which no goroutine of
	// the bubble could go on, or after sharedChecks if one outside might still release a mutex. Otherwise it
	// gives up after busyChecks without a beat.
	stuckChecks, sharedChecks, busyChecks = 3, 20, 120
	// maxSuspects bounds the goroutines that a report names.
	maxSuspects = 4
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

// watch runs outside the bubble. It exits, because nothing else can end a bubble whose clock stands still.
func (w *watchdog) watch(test string, ended <-chan struct{}) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var before int64
	var stacks []string // are those of the last check
	for still, stuck, limit := 0, 0, stuckChecks; still < busyChecks && stuck < limit; {
		select {
		case <-ended:
			return
		case <-ticker.C:
		}
		if beats := w.beats.Load(); beats != before {
			before, still, stuck, limit = beats, 0, 0, stuckChecks
			continue
		}
		earlier := stacks
		var othersWork bool
		if stacks, othersWork = w.goroutines(); othersWork {
			limit = sharedChecks
		}
		still, stuck = still+1, stuck+1
		if !isStuck(stacks) || !slices.Equal(stacks, earlier) {
			stuck = 0
		}
	}
	fmt.Printf("--- FAIL: %s\n%s\n", test, w.standstill(test, stacks))
	os.Exit(1)
}

func header(stack string) string {
	first, _, _ := strings.Cut(stack, "\n")
	return first
}

func isDurablyBlocked(stack string) bool { return strings.Contains(header(stack), "(durable)") }

func waitsForMutex(stack string) bool { return strings.Contains(header(stack), "Mutex.") }

var (
	// idleHTTP matches a goroutine of net/http that waits for the next connection, request or response.
	idleHTTP = regexp.MustCompile(`(?s)^[^\n]*\[IO wait.*` +
		`net/http\.\(\*(persistConn\)\.readLoop|conn\)\.serve|Server\)\.Serve)\(`)
	// activeHTTP matches a goroutine that waits for a response, which ends the wait of readLoop.
	activeHTTP = regexp.MustCompile(`net/http\.\(\*persistConn\)\.roundTrip\(`)
)

// isStuck reports whether all goroutines wait for something that only the virtual clock could bring about. A
// goroutine that computes, or waits for a response from outside, may still go on by itself.
func isStuck(stacks []string) bool {
	return !slices.ContainsFunc(stacks, func(stack string) bool {
		return activeHTTP.MatchString(stack) ||
			!isDurablyBlocked(stack) && !waitsForMutex(stack) && !idleHTTP.MatchString(stack)
	})
}

// standstill reports the goroutines that keep the clock from advancing.
func (w *watchdog) standstill(test string, stacks []string) string {
	suspects := slices.DeleteFunc(slices.Clone(stacks), isDurablyBlocked)
	advice := "Virtual time passes only while no goroutine runs, or waits for a mutex or a socket. " +
		"Give Chaos the option chroniktest.RealTime(), or call Start outside InVirtualTime."
	for _, stack := range suspects {
		if waitsForMutex(stack) && strings.Contains(stack, "/pkg/kgo.") {
			advice = `Run "go test -tags synctests", which makes franz-go use channels as its mutexes, ` +
				"or give Chaos the option chroniktest.RealTime()."
		}
	}
	return fmt.Sprintf("chroniktest: the virtual clock of %s stands still at %v, because of:\n%s%s\n%s",
		test, time.Duration(w.beats.Load())*beatEvery, summarize(suspects), advice, stacksOnRequest(stacks))
}

// runtimeFrame matches the functions that say how a goroutine waits, and not where.
var runtimeFrame = regexp.MustCompile(`^(runtime|internal/.*|sync|time|net|bufio|io|os|syscall|crypto/tls)\.`)

// summarize returns one line for each of the first few places at which goroutines are.
func summarize(stacks []string) string {
	var lines []string
	for _, stack := range stacks {
		_, state, _ := strings.Cut(header(stack), "[")
		state, _, _ = strings.Cut(state, ",")
		frames := strings.Split(stack, "\n")[1:] // Each frame has a line for its call and one for its file.
		for len(frames) > 3 && runtimeFrame.MatchString(frames[0]) {
			frames = frames[2:]
		}
		if len(frames) < 2 {
			continue
		}
		function := frames[0][:max(0, strings.LastIndexByte(frames[0], '('))]
		file, _, _ := strings.Cut(strings.TrimSpace(frames[1]), " +")
		line := fmt.Sprintf("    %s in %s (%s)\n", state, path.Base(function), file)
		if !slices.Contains(lines, line) && len(lines) < maxSuspects {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

func stacksOnRequest(stacks []string) string {
	if printsLog() {
		return "\n" + strings.Join(stacks, "\n\n")
	}
	return logVariable + "=1 prints the stacks of all goroutines of the test."
}

// atWork matches the header of a goroutine that goes on by itself. Only the watchdog is shown as running.
var atWork = regexp.MustCompile(`\[(runnable|sleep|syscall)`)

// goroutines returns the stack traces of the bubble, and whether a goroutine outside it is at work.
func (w *watchdog) goroutines() (stacks []string, othersWork bool) {
	all := make([]byte, 1<<20)
	size := runtime.Stack(all, true)
	for ; size == len(all) && size < 64<<20; size = runtime.Stack(all, true) {
		all = make([]byte, 4*size)
	}
	for stack := range strings.SplitSeq(string(all[:size]), "\n\n") {
		if bubbleOf(stack) == w.bubble.Load() {
			stacks = append(stacks, stack)
		} else if atWork.MatchString(header(stack)) && !strings.Contains(stack, "os/signal.") {
			othersWork = true
		}
	}
	return stacks, othersWork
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
