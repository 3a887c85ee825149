package chroniktest

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/backoff"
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
	b := &Broker{
		t: t, plan: plan{nodes: 1}, clientConns: newClientConns(), label: newLabel(), turn: make(chan struct{}, 1),
	}
	b.clock = newClock(b.label)
	for _, option := range options {
		option(&b.plan)
	}
	if err := b.plan.check(); err != nil {
		t.Fatalf("chroniktest: %v", err)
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
	all := []kgo.Opt{
		kgo.WithContext(ctx), kgo.SeedBrokers(b.Addrs()...), kgo.Dialer(b.Dial), kgo.AllowAutoTopicCreation(),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(metadataMinAge), kgo.RetryBackoffFn(clientBackoff.Pause),
	}
	client, err := kgo.NewClient(append(all, options...)...)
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
	if b.plan.tcp {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return b.cluster.Network.DialContext(ctx, network, address)
}

// change runs f while nobody else changes the nodes. It uses no mutex: a goroutine that waits for one keeps
// the time of testing/synctest from passing.
func (b *Broker) change(f func() error) {
	b.t.Helper()
	<-b.turn
	err := f()
	b.turn <- struct{}{}
	if err != nil {
		b.t.Errorf("chroniktest: %v", err)
	}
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
		picked = append(picked, b.nodes[number-1])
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
