package chroniktest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"regexp"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/backoff"
)

// disconnectTime bounds how long the nodes take to notice that a client has closed its connection, on a busy
// machine.
const disconnectTime = 5 * time.Second

// checkLeakedClients fails the test if clients are still connected.
func (b *Broker) checkLeakedClients() {
	still := b.clientConns.await(disconnectTime)
	for _, name := range slices.Sorted(maps.Keys(still)) {
		who := "A client"
		if name != "" {
			who = fmt.Sprintf("A client with the id %q", name)
		}
		b.t.Errorf("chroniktest: %s is still connected at the end of the test (connections: %d). Close it "+
			"before, for example with t.Cleanup(client.Close).", who, still[name])
	}
}

// label is a pprof label that identifies the goroutines of one Broker. New goroutines inherit it.
type label struct {
	number string
	labels context.Context
}

const labelKey = "chroniktest"

var brokers atomic.Uint64 // counts the Brokers of this process

func newLabel() label {
	number := strconv.FormatUint(brokers.Add(1), 10)
	return label{number, pprof.WithLabels(context.Background(), pprof.Labels(labelKey, number))}
}

// mark labels the calling goroutine permanently.
func (l label) mark() { pprof.SetGoroutineLabels(l.labels) }

// leakedGoroutines returns the stacks of the goroutines that have the label, except for those that a library
// keeps for the whole process. Such a goroutine is the only one with its function, which no Broker or client
// has started, or it belongs to the connection pool of net/http. A program that leaks a goroutine at each
// start has two of them after a restart, or in the next test.
func (l label) leakedGoroutines() (leaked []string) {
	var all bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&all, 1); err != nil {
		return nil // a buffer takes everything
	}
	_, profile, _ := strings.Cut(all.String(), "\n")
	stacks, counts := strings.Split(strings.TrimSpace(profile), "\n\n"), map[string]int{}
	for _, stack := range stacks {
		count, _ := strconv.Atoi(strings.Fields(stack)[0]) // Equal goroutines share a stack.
		counts[firstFunction(stack)] += count
	}
	mark := fmt.Sprintf("%q:%q", labelKey, l.number)
	for _, stack := range stacks {
		function := firstFunction(stack)
		isGlobal := counts[function] == 1 && !ownCode.MatchString(stack) ||
			strings.HasPrefix(function, "net/http.(*persistConn).")
		if strings.Contains(stack, mark) && !isGlobal {
			leaked = append(leaked, stack)
		}
	}
	return leaked
}

// ownCode matches a frame of the broker, of this package, or of a library whose objects a Process closes.
var ownCode = regexp.MustCompile(`#\t0x\w+\t+(github.com/chronik-go/chronik/` +
	`(actors|raftactor|storage|internal|chaos|chroniktest[./])|` +
	`github.com/asynkron/|github.com/twmb/franz-go/|google.golang.org/grpc)`)

// firstFunction returns the function with which a goroutine has begun. That is in the last line of its stack,
// which reads "# ADDRESS FUNCTION+OFFSET FILE:LINE".
func firstFunction(stack string) string {
	fields := strings.Fields(stack[strings.LastIndexByte(stack, '\n')+1:])
	if len(fields) < 3 {
		return ""
	}
	function, _, _ := strings.Cut(fields[2], "+")
	return function
}

// checkLeakedGoroutines fails the test if goroutines of the broker are still running.
func (b *Broker) checkLeakedGoroutines() {
	policy := backoff.Policy{Min: time.Millisecond, Max: testcluster.KillTimeout}
	for polls, until := 0, time.Now().Add(testcluster.KillTimeout); ; polls++ {
		left := b.label.leakedGoroutines()
		if len(left) == 0 {
			return
		}
		if time.Now().After(until) {
			b.t.Errorf("chroniktest: the broker, or a program of Go or Embed, has left goroutines behind:\n%s",
				strings.Join(left, "\n\n"))
			return
		}
		time.Sleep(policy.Pause(polls))
	}
}
