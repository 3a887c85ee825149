package chroniktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Computing takes no virtual time. Without these latencies no fault would find a request under way, and a
// client that retries without a pause would stop the clock.
const (
	clientLatency = 500 * time.Microsecond // of each dial and each read of a client
	syncLatency   = time.Millisecond       // of each fsync of the WAL
)

// Under Chaos, group members have short sessions, so that a fault of a few seconds causes a rebalance.
const (
	chaosSession   = 6 * time.Second
	chaosHeartbeat = time.Second
)

// firstRequestTime is how long the faults wait for the program to begin its work.
const firstRequestTime = 10 * time.Second

// chaosRun injects the faults of one seed into one Broker.
type chaosRun struct {
	seed      int
	steps     int
	enabled   []int // are the numbers of the steps that inject their fault; the others only wait
	shrinking bool
	printsLog bool

	traffic traffic
	healed  chan struct{}
	lasting sync.WaitGroup // has the goroutines that end the faults

	mu       sync.Mutex
	injected []firedStep
}

// firedStep is a step of the schedule that has injected a fault.
type firedStep struct {
	number      int
	description string
	fault       *Fault
	requests    int // counts those of the program before the step
}

// UnderChaos reports whether Chaos still injects faults or heals the cluster. It is false for a Broker of
// Start.
func (b *Broker) UnderChaos() bool { return !isClosed(b.healed()) }

// healed returns a channel that is closed when no more faults of Chaos follow.
func (b *Broker) healed() <-chan struct{} {
	if b.chaos != nil {
		return b.chaos.healed
	}
	none := make(chan struct{})
	close(none)
	return none
}

// prepare makes the channels, which must belong to the bubble of testing/synctest.
func (r *chaosRun) prepare() {
	r.healed, r.traffic.arrived = make(chan struct{}), make(chan struct{}, 1)
}

// begin starts the schedule. finish drops its remaining faults, and returns when the cluster is healed.
func (r *chaosRun) begin(b *Broker) (finish func()) {
	ctx, cancel := context.WithCancel(b.alive)
	b.spawn(func() {
		defer close(r.healed)
		r.inject(ctx, b)
		r.lasting.Wait()
		if err := b.awaitRepair(); err != nil {
			b.t.Errorf("chroniktest: the cluster has not healed: %v", err)
		}
		b.timeline.add("the faults are over, and the cluster is healed")
	})
	return func() {
		cancel()
		<-r.healed
	}
}

// inject runs the steps. A fault that lasts usually delays the next step until its end. So most of the time
// the program makes progress, and some faults overlap.
func (r *chaosRun) inject(ctx context.Context, b *Broker) {
	r.traffic.await(ctx, 1, firstRequestTime)
	for number := 1; number <= r.steps; number++ {
		choose := chooser{r.seed, number}
		pause := choose.duration("pause", time.Second, 4*time.Second)
		r.traffic.await(ctx, choose.number("requests", 1, 100), pause)
		if backoff.Sleep(ctx, choose.duration("offset", 100*time.Microsecond, 30*time.Millisecond)) != nil {
			return
		}
		if !slices.Contains(r.enabled, number) {
			continue
		}
		requests := r.traffic.requests()
		fault, lasts := r.injectStep(step{b, choose, &r.traffic})
		if fault == nil {
			continue
		}
		r.mu.Lock()
		r.injected = append(r.injected, firedStep{number, describeStep(fault, lasts), fault, requests})
		r.mu.Unlock()
		r.lasting.Go(func() { endLater(ctx, fault, lasts) })
		if lasts > 0 && choose.number("overlap", 1, 4) > 1 {
			_ = backoff.Sleep(ctx, lasts) // The next step notices the end of ctx.
		}
	}
}

// injectStep injects the first of the seed's choices that is possible at this moment.
func (r *chaosRun) injectStep(s step) (*Fault, time.Duration) {
	for _, choice := range s.rankedChoices() {
		if fault, lasts, err := choice.inject(s); err == nil {
			return fault, lasts
		}
	}
	return nil, 0
}

func describeStep(fault *Fault, lasts time.Duration) string {
	if lasts == 0 {
		return fault.String()
	}
	return fmt.Sprintf("%s, for %v", fault, lasts)
}

const (
	// armedTime is how long a fault of Chaos waits for its request or its actor.
	armedTime = 10 * time.Second
	// repeatTime is how long a fault on several requests waits for the others after the first.
	repeatTime = 2 * time.Second
)

// endLater ends a fault when it has lasted for its time, counted from the moment at which it fires.
func endLater(ctx context.Context, fault *Fault, lasts time.Duration) {
	select {
	case <-fault.fired:
		_ = backoff.Sleep(ctx, cmp.Or(lasts, fault.delay, repeatTime)) // The fault ends either way.
	case <-time.After(armedTime):
	case <-ctx.Done():
	}
	if lasts > 0 {
		fault.End()
	}
	fault.end()
}

func (r *chaosRun) firedSteps() []firedStep {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.injected), func(s firedStep) bool { return s.fault.Fired() == 0 })
}

// isIdle reports whether no fault has fired, or only after the program's last request.
func (r *chaosRun) isIdle() bool {
	fired, requests := r.firedSteps(), r.traffic.requests()
	return len(fired) == 0 || requests > 0 && fired[0].requests == requests
}

// awaitRepair returns when all nodes that run serve, and know a leader for each partition.
func (b *Broker) awaitRepair() error {
	return b.retry(patience, func() error {
		running := 0
		for _, n := range b.nodes {
			if n.current.Load() != nil {
				running++
			}
		}
		responses := b.metadata()
		if len(responses) < running {
			return errors.New("a node does not serve")
		}
		for _, response := range responses {
			for _, topic := range response.Topics {
				for _, partition := range topic.Partitions {
					if partition.Leader < 0 {
						return fmt.Errorf("%s-%d has no leader", *topic.Topic, partition.Partition)
					}
				}
			}
		}
		return nil
	})
}

// failOnPanic turns a panic of the test into a failure, so that Chaos can report its seed.
func failOnPanic(t *testing.T) {
	if reason := recover(); reason != nil {
		t.Errorf("panic: %v\n%s", reason, debug.Stack())
	}
}
