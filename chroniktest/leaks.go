package chroniktest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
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

// goroutines returns the stacks of the goroutines that have the label.
func (l label) goroutines() []string {
	var all bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&all, 1); err != nil {
		return nil // a buffer takes everything
	}
	mark := fmt.Sprintf("%q:%q", labelKey, l.number)
	var found []string
	for stack := range strings.SplitSeq(all.String(), "\n\n") {
		if strings.Contains(stack, mark) {
			found = append(found, stack)
		}
	}
	return found
}

// checkLeakedGoroutines fails the test if goroutines of the broker are still running.
func (b *Broker) checkLeakedGoroutines() {
	policy := backoff.Policy{Min: time.Millisecond, Max: testcluster.KillTimeout}
	for polls, until := 0, time.Now().Add(testcluster.KillTimeout); ; polls++ {
		left := b.label.goroutines()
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
