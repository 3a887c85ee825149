package chroniktest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// Broker is a single node or a cluster that runs for the duration of a test. It is safe for concurrent use.
type Broker struct {
	t           testing.TB
	plan        plan
	cluster     *testcluster.Cluster
	clientConns *clientConns
	clock       *clock
	label       label
	nodes       []*node
	turn        chan struct{} // a lock on the nodes; it holds a token while it is free

	alive      context.Context // ends with the test
	stop       context.CancelFunc
	background sync.WaitGroup // has the goroutines that end with alive

	timeline    schedule.Timeline
	faults      faultTable
	requests    requestfault.Set // is shared by all nodes
	application kit.Faults       // is for the actors of Group, Workers and Remote
	workload    workload
	chaos       *chaosRun // is nil outside Chaos
}

// startTime bounds how long nodes take to serve, on a machine that is busy with other tests.
const startTime = time.Minute

// logLimit bounds the buffered log, in bytes. The oldest lines are dropped.
const logLimit = 1 << 20

// Start starts a broker and returns once it serves clients. It calls t.Fatalf if the broker cannot start.
//
// The broker stops when the test ends. The test fails if a client is still connected then.
func Start(t testing.TB, options ...Option) *Broker {
	t.Helper()
	p, err := newPlan(plan{nodes: 1}, options)
	if err != nil {
		t.Fatalf("chroniktest: %v", err)
	}
	if p.chaosOption != "" {
		t.Fatalf("chroniktest: %s is an option of Chaos, and has no effect on Start", p.chaosOption)
	}
	return start(t, p, nil)
}

func start(t testing.TB, p plan, chaos *chaosRun) *Broker {
	t.Helper()
	b := &Broker{
		t: t, plan: p, chaos: chaos, clientConns: newClientConns(), label: newLabel(), turn: make(chan struct{}, 1),
	}
	b.clock, b.timeline.Begun = newClock(b.label), time.Now()
	b.alive, b.stop = context.WithCancel(context.Background())
	b.requests.OnFired, b.application.OnStruck = b.onRequestFault, b.onActorFault(nil)
	if chaos != nil {
		b.requests.OnRequest = chaos.Traffic.Note
	}
	b.cluster = testcluster.New(b.plan.nodes, b.addNode)
	b.cluster.Log.Limit = logLimit
	b.turn <- struct{}{}
	t.Cleanup(b.end)
	if err := each(b.nodes, (*node).start); err != nil {
		t.Fatalf("chroniktest: %v", err)
	}
	if err := b.createInitialTopics(); err != nil {
		t.Fatalf("chroniktest: %v", err)
	}
	return b
}

// Client returns a franz-go client of this broker, which is closed when the test t ends; closing it earlier
// is fine. By default the client auto-creates topics, does not linger, and retries quickly. options can
// override these defaults.
func (b *Broker) Client(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	client, err := kgo.NewClient(b.clientOptions(ctx, b.Dial, options)...)
	if err != nil {
		cancel()
		t.Fatalf("chroniktest: make a client: %v", err)
	}
	t.Cleanup(func() {
		late := time.AfterFunc(leaveTime, cancel)
		client.CloseAllowingRebalance()
		late.Stop()
		cancel()
	})
	return client
}

type dialer = func(ctx context.Context, network, address string) (net.Conn, error)

func (b *Broker) clientOptions(ctx context.Context, dial dialer, options []kgo.Opt) []kgo.Opt {
	all := []kgo.Opt{
		kgo.WithContext(ctx), kgo.SeedBrokers(b.Addrs()...), kgo.Dialer(dial), kgo.AllowAutoTopicCreation(),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(metadataMinAge), kgo.RetryBackoffFn(clientBackoff.Pause),
	}
	if b.chaos != nil {
		all = append(all, kgo.SessionTimeout(chaosSession), kgo.HeartbeatInterval(chaosHeartbeat))
		all = append(all, kgo.AlwaysRetryEOF()) // A kill during a handshake looks like a lack of SASL.
	}
	return append(all, options...)
}

// metadataMinAge is the shortest time between a client's metadata refreshes. The default of franz-go is 5 s.
const metadataMinAge = 100 * time.Millisecond

// clientBackoff paces the retries of a client. franz-go counts them from 1, so the first pause is 20 ms.
var clientBackoff = backoff.Policy{Min: 10 * time.Millisecond, Max: 250 * time.Millisecond}

// leaveTime bounds how long a client tries to leave its group when the broker is gone.
const leaveTime = 2 * time.Second

// Addrs returns the HOST:PORT of every node, as bootstrap servers for clients that Client has not created.
// Without the option TCP, only Dial can reach these addresses.
func (b *Broker) Addrs() []string {
	addresses := make([]string, len(b.nodes))
	for i, one := range b.nodes {
		addresses[i] = one.bound
	}
	return addresses
}

// Dial connects to the node at one of Addrs. It has the signature of net.Dialer.DialContext, so it can be
// passed to kgo.Dialer and to similar options of other clients.
func (b *Broker) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return b.clientNetwork(b.cluster.Network).DialContext(ctx, network, address)
}

// clientNetwork returns the network through which a client on a host reaches the nodes.
func (b *Broker) clientNetwork(host broker.Network) broker.Network {
	if b.plan.tcp {
		return loopback{}
	}
	if b.chaos != nil {
		return testcluster.WithLatency(host, clientLatency)
	}
	return host
}

// change runs f while nobody else changes the nodes. It uses no mutex: a goroutine that waits for one keeps
// the time of testing/synctest from passing.
func (b *Broker) change(f func() error) {
	b.t.Helper()
	b.report(b.tryChange(f))
}

var errEnded = errors.New("the test has ended")

func (b *Broker) tryChange(f func() error) error {
	select {
	case <-b.turn:
	case <-b.alive.Done():
		return errEnded
	}
	defer func() { b.turn <- struct{}{} }()
	return f()
}

// report fails the test if err is not nil.
func (b *Broker) report(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Errorf("chroniktest: %v", err)
	}
}

// spawn runs f on a goroutine that the end of the test waits for.
func (b *Broker) spawn(f func()) {
	b.background.Go(func() {
		b.label.mark()
		f()
	})
}

// pick returns the nodes with the given ids, or all nodes if there is no id.
func (b *Broker) pick(numbers []int32) ([]*node, error) {
	if len(numbers) == 0 {
		return b.nodes, nil
	}
	var picked []*node
	for _, number := range numbers {
		if number < 1 || int(number) > len(b.nodes) {
			return nil, fmt.Errorf("there is no node %d; this broker has the nodes 1 to %d", number, len(b.nodes))
		}
		if !slices.Contains(picked, b.nodes[number-1]) {
			picked = append(picked, b.nodes[number-1])
		}
	}
	return picked, nil
}

// each runs f for several nodes at the same time, on goroutines that the leak check recognizes.
func each(nodes []*node, f func(*node) error) error {
	return testcluster.Each(nodes, func(n *node) error {
		n.of.label.mark()
		return f(n)
	})
}
