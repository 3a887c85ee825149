package chaos

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// stepTimeout bounds each step of a test, in virtual time. A node that is repaired needs a hundredth of it.
const stepTimeout = 60 * time.Second

// retryPause lies between two attempts of a test. A loop without a pause would stop the virtual clock.
const retryPause = 5 * time.Millisecond

// world is a cluster in the test process, with an in-memory network and disks.
type world struct {
	t       *testing.T
	network broker.Network
	latency latency
	turns   atomic.Int64 // of all actors
	nodes   []*node
	kinds   *kinds
	hits    chan hit // faults that have struck

	// trace sees each message in the turn of its actor, before the faults do.
	trace func(n *node, path string, message any)
}

// hit records that an injected fault has triggered.
type hit struct {
	kit.Struck
	node *node
	at   time.Time
	end  <-chan struct{} // closed when the actor has stopped
}

// node is a member of the cluster. It outlives the restarts of its broker.
type node struct {
	*testcluster.Node
	world  *world
	id     int32
	copied *vfs.Mem // an older copy of the disk
	remedy func()   // puts right what was harmed, if the node refuses it; nil: nothing is, or the node took it

	mu        sync.Mutex
	actorTree *actorTree              // since the last start
	observer  *sharedlogtest.Observer // since the last start
	tamper    func(message any)       // may change a message before its actor handles it
	sorter    sharedlogtest.Counts    // of the brokers that have ended
	sortSeed  uint64                  // chooses other settings of the sorter for each start
	sortsNow  bool                    // instead, the sorter has no delay and no limit on its rate
	budgets   *budgets                // since the last start
	whole     map[string]bool         // actors that have to be there
}

func newWorld(t *testing.T, size int) *world {
	w := newWorldOf(t, size)
	w.found(w.nodes)
	return w
}

// found bootstraps a cluster from nodes, and waits until all of them serve.
func (w *world) found(nodes []*node) {
	if err := testcluster.Each(nodes, (*node).tryStart); err != nil {
		w.t.Error(err)
	}
}

// newWorldOf returns a world whose nodes have not been started.
func newWorldOf(t *testing.T, size int) *world { return newWorldWith(t, size, usualLatency) }

func newWorldWith(t *testing.T, size int, latency latency) *world {
	w := &world{t: t, latency: latency, kinds: newKinds(), hits: make(chan hit, 100)}
	w.trace = func(_ *node, path string, message any) { w.kinds.note(path, message) }
	cluster := testcluster.New(size, configureNode)
	w.network = w.delayed(cluster.Network)
	for _, member := range cluster.Nodes {
		n := &node{Node: member, world: w, id: member.Config.NodeID, actorTree: newActorTree()}
		n.Faults, n.sortSeed = &kit.Faults{OnStruck: n.onStruck}, uint64(n.id)
		n.Network, n.Inject = w.network, w.delaySync
		n.SlowSync = -1 // The log writes on while others sync for it, however fast the disk is.
		if os.Getenv("CHRONIK_CHAOS_LOG") != "" {
			n.Log = w.logger(n.id)
		}
		w.nodes = append(w.nodes, n)
	}
	t.Cleanup(func() {
		for _, n := range w.nodes {
			n.Faults.Clear()
			n.stop()
		}
	})
	return w
}

// logger tells what a node does, under the name of the test, since several clusters write side by side.
func (w *world) logger(id int32) zerolog.Logger {
	stamp := zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		e.Str("at", time.Now().Format(clock))
	})
	return zerolog.New(os.Stderr).Level(zerolog.WarnLevel).Hook(stamp).With().Str("test", w.t.Name()).
		Int32("node", id).Logger()
}

// clock is the time format of both logs and violations, so that they can be correlated.
const clock = "15:04:05.000"

// adminKey lets the test change clusters.
const adminKey = "key of the test"

func configureNode(n *testcluster.Node) {
	n.Log, n.Timeout = zerolog.Nop(), stepTimeout
	c := &n.Config
	c.Bind.Metrics, c.PeerSecret = n.Hostname+":10000", ""
	c.Topics.Partitions, c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = partitions, internal, internal
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 1<<20, 1<<20
	c.Log.SegmentBytes, c.Log.RetentionCheckInterval = 1<<20, 200*time.Millisecond
	c.Log.CompactionCheckInterval = 100 * time.Millisecond
	c.Transactions.AbortCheckInterval = 200 * time.Millisecond
	c.Groups.InitialRebalanceDelay, c.Groups.MinSessionTime = 0, 100*time.Millisecond
	c.Groups.ConsumerHeartbeat, c.Groups.ConsumerMinHeartbeat = 100*time.Millisecond, 100*time.Millisecond
	c.Groups.ConsumerSessionTime, c.Groups.ConsumerMinSession = 3*time.Second, 3*time.Second
	c.Admin.APIKey = adminKey // a network in memory has no loopback
	c.Registry.Bind = n.Hostname + ":8081"
	guard(c)
}

// start starts the broker, and fails the test if it does not come up.
func (n *node) start() {
	if err := n.tryStart(); err != nil {
		n.world.t.Error(err)
	}
}

// tryStart starts the broker, and returns an error if it does not come up.
func (n *node) tryStart() error {
	tree, observer, respawns := newActorTree(), sharedlogtest.NewObserver(), new(respawns)
	n.mu.Lock()
	n.sortSeed++
	n.Config.Storage.SortAfter, n.Config.Storage.SortRate = sharedlogtest.Settings(n.sortSeed)
	if n.sortsNow {
		n.Config.Storage.SortAfter, n.Config.Storage.SortRate = time.Nanosecond, config.Unlimited
	}
	n.actorTree, n.observer, n.budgets = tree, observer, newBudgets()
	n.mu.Unlock()
	n.Metrics, n.OnFailure = observer.Metrics, func(*broker.Running) { tree.poke() }
	n.Trace = func(who kit.Address, message any) {
		n.world.chargeTurn()
		path := who.ID()
		observer.Trace(who, message)
		if n.tamper != nil {
			n.tamper(message)
		}
		tree.note(path, message)
		respawns.check(n, path, message)
		n.world.trace(n, path, message)
	}
	return n.Start()
}

// onStruck runs in the turn of the actor that is about to panic.
func (n *node) onStruck(s kit.Struck) {
	select {
	case n.world.hits <- hit{Struck: s, node: n, at: time.Now(), end: n.alive().end(s.Actor)}:
	default: // one of a burst that nobody waits for
	}
}

// stop performs a controlled shutdown. An error fails the test, unless the broker had already failed.
func (n *node) stop() {
	broken := n.Failure() != nil
	tree := n.alive()
	slow := time.AfterFunc(stepTimeout/3, func() {
		n.world.t.Logf("node %d has not stopped after %v; there are still %v",
			n.id, stepTimeout/3, slices.Sorted(maps.Keys(tree.all())))
	})
	defer slow.Stop()
	if err := n.end(stepTimeout); err != nil && !broken {
		n.world.t.Error(err)
	}
}

// abandon attempts a controlled shutdown. It ignores the error, since an actor may be about to fail.
func (n *node) abandon() { _ = n.end(stepTimeout) }

// cut stops the broker without a controlled shutdown, which always reports a timeout.
func (n *node) cut() { _ = n.end(-time.Hour) }

func (n *node) end(timeout time.Duration) error {
	if n.Running() != nil {
		n.sorter.Add(n.observer.Counts())
	}
	return n.StopWithin(timeout)
}

// alive returns the actor tree of the broker that was started last.
func (n *node) alive() *actorTree {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.actorTree
}

// crash makes an actor panic at a message that nobody else sends it. It returns false if the actor was gone before.
func (n *node) crash(path string) bool {
	running := n.Running()
	id, err := n.Faults.Add(kit.Fault{Path: path, Message: "*.poke"})
	if err != nil {
		n.world.t.Fatal(err)
	}
	defer n.Faults.Remove(id)
	end := n.alive().end(path)
	if !n.alive().has(path) {
		return false
	}
	addressOf(running, path).Tell(poke{})
	select {
	case <-end:
	case <-time.After(stepTimeout):
		n.world.t.Errorf("%s of node %d cannot be crashed", path, n.id)
	}
	if !slices.ContainsFunc(n.Faults.List(), func(one kit.FaultStatus) bool { return one.ID == id && one.Strikes > 0 }) {
		return false
	}
	n.budgets.spend(path, time.Now())
	return true
}

func addressOf(running *broker.Running, path string) kit.Address {
	address := running.Broker()
	for _, part := range strings.Split(path, "/")[1:] {
		address = address.Child(part)
	}
	return address
}

// poke is a message that nobody handles.
type poke struct{}

// client returns a client with a short backoff, which also retries when a connection closes before its first
// response.
func (w *world) client(options ...kgo.Opt) *kgo.Client {
	var seeds []string
	for _, n := range w.nodes {
		seeds = append(seeds, n.Config.Bind.Kafka)
	}
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(seeds...), kgo.Dialer(w.network.DialContext), kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 4 * retryPause }),
		kgo.MetadataMinAge(10 * time.Millisecond), kgo.FetchMaxWait(200 * time.Millisecond), kgo.AlwaysRetryEOF(),
	}, options...)...)
	if err != nil {
		w.t.Fatal(err)
	}
	return client
}

// dialAny connects to one of the nodes.
func (w *world) dialAny(ctx context.Context) (net.Conn, error) {
	return w.network.DialContext(ctx, "tcp", w.nodes[rand.IntN(len(w.nodes))].Config.Bind.Kafka)
}

// httpClient speaks to the HTTP listeners of the nodes.
func (w *world) httpClient() *http.Client {
	return &http.Client{Timeout: stepTimeout, Transport: &http.Transport{DialContext: w.network.DialContext}}
}
