package chroniktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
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

// chaosRun injects the faults of one seed into one Broker.
type chaosRun struct {
	schedule.Run
	choices   []choice
	shrinking bool
	printsLog bool

	healed chan struct{}
	actors sync.Map // has the kinds of the application's actors as its keys
}

// newRun makes channels, which must belong to the bubble of testing/synctest.
func (c *campaign) newRun(seed int, enabled []int, shrinking bool) *chaosRun {
	return &chaosRun{
		Run: schedule.Run{
			Seed: seed, Steps: c.plan.faults, Enabled: enabled, MinPause: time.Second, MaxPause: 4 * time.Second,
			Traffic: schedule.NewTraffic(),
		},
		choices: c.choices, shrinking: shrinking, printsLog: c.printsLog, healed: make(chan struct{}),
	}
}

func (r *chaosRun) noteActor(name string) {
	kind, _, _ := strings.Cut(name, "-")
	r.actors.Store(kind, true)
}

func (r *chaosRun) hasActor(kind string) bool {
	_, found := r.actors.Load(kind)
	return found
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

// begin starts the schedule. finish drops its remaining faults, and returns when the cluster is healed.
func (r *chaosRun) begin(b *Broker) (finish func()) {
	ctx, cancel := context.WithCancel(b.alive)
	b.spawn(func() {
		defer close(r.healed)
		r.Inject(ctx, func(choose schedule.Chooser) (schedule.Fault, time.Duration) {
			return schedule.InjectFirst(choose, r.choices, step{b, choose}.try)
		})
		if err := b.awaitRepair(); err != nil {
			b.t.Errorf("chroniktest: the cluster has not healed: %v", err)
		}
		b.timeline.Add("the faults are over, and the cluster is healed")
	})
	return func() {
		cancel()
		<-r.healed
	}
}

const (
	// armedTime is how long a fault of Chaos waits for its request or its actor.
	armedTime = 10 * time.Second
	// repeatTime is how long a fault on several requests waits for the others after the first.
	repeatTime = 2 * time.Second
)

// scheduled is a Fault as a schedule.Fault.
type scheduled struct{ *Fault }

// HasFired implements schedule.Fault.
func (fault scheduled) HasFired() bool { return fault.Fired() > 0 }

// Expire implements schedule.Fault. It counts the time from the moment at which the fault fires.
func (fault scheduled) Expire(ctx context.Context, lasts time.Duration) {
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
