package txn

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/drive"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// server is the path of the binary under test.
var server string

func TestMain(m *testing.M) {
	drive.Main()
	os.Exit(node.Main(&server, m.Run))
}

// How many faults a test causes. lab.Rounds adds more in a soak run.
const (
	kills         = 30 // of nodes, under clients in this process
	programKills  = 20 // of nodes, under client programs
	troubleRounds = 16 // of the nemesis, each with faults on one or two nodes
)

// seeded returns random numbers, and prints what repeats them.
func seeded(t *testing.T) *rand.Rand {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// The internal topics.
const (
	groupsTopic       = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
)

// running starts three nodes with topics of so many partitions. Their links do not time out, which spares a
// starved machine most of its elections; a killed node is noticed by its closed sockets.
func running(t *testing.T, partitions int32, topics ...string) *lab.Cluster {
	t.Helper()
	patientLinks := "CHRONIK_LIMITS_PEER_SILENCE=" + lab.Patience.String()
	return runningOn(t, lab.Options{Env: []string{patientLinks}}, partitions, topics...)
}

// runningOn starts three nodes on what the options say of their machines.
func runningOn(t *testing.T, options lab.Options, partitions int32, topics ...string) *lab.Cluster {
	t.Helper()
	options.Binary, options.Nodes = server, 3
	options.Env = append([]string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_TOPICS_AUTO_CREATE=false",
		"CHRONIK_GROUPS_OFFSETS_PARTITIONS=5", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=5",
		"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=100ms", "CHRONIK_GROUPS_MIN_SESSION_TIME=1s",
		"CHRONIK_GROUPS_CONSUMER_HEARTBEAT_INTERVAL=300ms", "CHRONIK_GROUPS_CONSUMER_SESSION_TIME=3s",
	}, options.Env...)
	c := lab.New(t, options)
	c.StartAll()
	for _, topic := range topics {
		c.Create(topic, partitions, 3)
	}
	c.AwaitInSync(lab.Patience, topics...)
	return c
}

// breaker kills nodes, one at a time, and starts them again.
type breaker struct {
	t       *testing.T
	c       *lab.Cluster
	random  *rand.Rand
	targets []target
	topics  []string // whose replicas have to be in sync before the next node is killed
	// The clients under test follow pace, and progress counts their steps. Each kill comes after at least so
	// many steps.
	pace     *load.Pace
	progress *atomic.Int64
	steps    int64
	killed   map[string]int // by target
}

// target is something whose leader is killed.
type target struct {
	name string
	find func(ctx context.Context, n *lab.Node) (int32, error)
}

// leaderOf is the leader of any partition of a topic.
func (b *breaker) leaderOf(topic string) target {
	return target{"leader of " + topic, func(ctx context.Context, n *lab.Node) (int32, error) {
		view, err := n.View(ctx, topic)
		if err != nil || len(view[topic]) == 0 {
			return 0, err
		}
		return view[topic][b.random.IntN(len(view[topic]))].Leader, nil
	}}
}

// The types of keys of FindCoordinator.
const (
	groupKey       = 0
	transactionKey = 1
)

// coordinatorOf is the coordinator of a group or of a transactional id.
func coordinatorOf(name string, kind int8, key func() string) target {
	return target{name, func(ctx context.Context, n *lab.Node) (int32, error) {
		request := kmsg.NewPtrFindCoordinatorRequest()
		request.CoordinatorType, request.CoordinatorKey = kind, key()
		request.CoordinatorKeys = []string{request.CoordinatorKey}
		answer, err := n.Ask(ctx, request)
		if err != nil {
			return 0, err
		}
		one := answer.(*kmsg.FindCoordinatorResponse).Coordinators[0]
		return one.NodeID, kerr.ErrorForCode(one.ErrorCode)
	}}
}

// awaitMore returns when a counter has grown by so much.
func awaitMore(t *testing.T, c *lab.Cluster, counter *atomic.Int64, more int64) {
	t.Helper()
	want := counter.Load() + more
	c.Until(lab.Patience, "the clients make progress", func(context.Context) error {
		if missing := want - counter.Load(); missing > 0 && !t.Failed() {
			return fmt.Errorf("%d of %d steps are missing", missing, more)
		}
		return nil
	})
}

// killOne waits until the clients have recovered from the last kill, and then kills a node while they work at
// full speed. The node is back and in sync when killOne returns.
func (b *breaker) killOne() {
	b.t.Helper()
	awaitMore(b.t, b.c, b.progress, 1)
	one := b.targets[b.random.IntN(len(b.targets))]
	var victim int32
	b.c.Until(lab.Patience, one.name, func(ctx context.Context) (err error) {
		victim, err = one.find(ctx, b.c.Running()[0])
		if err == nil && victim <= 0 {
			err = fmt.Errorf("there is none")
		}
		return err
	})
	b.pace.Burst(func() {
		awaitMore(b.t, b.c, b.progress, b.steps+b.random.Int64N(b.steps))
		b.c.Node(victim).Kill()
	})
	if b.killed == nil {
		b.killed = map[string]int{}
	}
	b.killed[one.name]++
	lab.Pass(b.t.Context(), time.Duration(b.random.IntN(1000))*time.Millisecond)
	b.c.Node(victim).Start()
	b.c.AwaitInSync(lab.Patience, append(b.topics, groupsTopic, transactionsTopic)...)
}

// run kills so many nodes, one after the other.
func (b *breaker) run(count int) {
	b.t.Helper()
	for range lab.Rounds(b.t, count) {
		b.killOne()
	}
	b.t.Logf("killed: %v", b.killed)
}

// impatient are the options of all clients here: they look again soon for what they miss.
func impatient(c *lab.Cluster, seed int, more ...kgo.Opt) []kgo.Opt {
	return append(append(c.Impatient(c.Seeds()[seed%3]),
		kgo.SeedBrokers(c.Seeds()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.FetchMaxWait(500*time.Millisecond), kgo.ConcurrentTransactionsBackoff(5*time.Millisecond),
	), more...)
}
