package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/wire"
)

// What the nodes warn of when another one goes or cannot be reached.
const linkLost = `^(link is down|cannot connect to node)$`

// What a node warns of whose controller went while it asked it for something.
const controllerLost = `^(cannot allocate producer ids|broker could not register with the cluster; retrying)$`

// What a node says whose disk takes a second or more to sync, as that of a machine which shares it does now and
// then, or that was frozen meanwhile, which it cannot tell from it. Opening a directory takes a dozen syncs, and a copy
// of what a node lacks is written as fast as it comes.
const (
	slowDisk = `^disk (is slow to sync|sync has finished)`
	slowSync = `"actor":"broker/storage/wal","holding":"walactor.Append".*"actor is slow to handle a message"`
	slowOpen = `"actor":"broker/storage","holding":"kit.Started".*"actor is slow to handle a message"`
	slowCopy = `"actor":"broker/raft/group-[^"]*/applier","holding":"applier.Take".*"actor is slow to handle a message"`
)

// What a node warns of whose disk makes an actor wait that works on it, or that the test holds up.
const heldUp = `^actor is slow to handle a message$`

// What both sides log when a node is refused.
const refused = `^(refused a connection from another node|node does not accept the link)$`

const topic = "orders"

// In an ordinary run links do not time out, which spares a starved machine most of its elections; a killed
// node is noticed by its closed sockets. A test that freezes a node or cuts a link asks for the default with
// linksTimeOut.
var (
	patientLinks = form([]string{"CHRONIK_LIMITS_PEER_SILENCE=" + lab.Patience.String()}, nil)
	linksTimeOut = form([]string{"CHRONIK_LIMITS_PEER_SILENCE=" + link.DefaultSilence.String()}, nil)
)

// patientActors keeps a starved machine from having its actors restarted, or its nodes exit.
var patientActors = form([]string{"CHRONIK_LIMITS_HANG_TIME=" + lab.Patience.String()}, nil)

// longDeadline is the deadline of the steps that handle gigabytes in a measurement.
var longDeadline = form(lab.Patience, 10*time.Minute)

// parallel lets a test run beside the others. In a measurement each test has the machine to itself.
func parallel(t *testing.T) {
	if !full {
		t.Parallel()
	}
}

// newCluster prepares three nodes. In a measurement they begin with an idle disk and may log fewer warnings.
func newCluster(t testing.TB, options lab.Options) *lab.Cluster {
	t.Helper()
	if full {
		awaitRest(t)
	}
	options.Binary, options.Strict = server, full
	if options.Nodes == 0 {
		options.Nodes = 3
	}
	options.Warnings = append(options.Warnings, slowDisk)
	options.Lines = append(options.Lines, slowSync, slowOpen, slowCopy)
	options.Env = slices.Concat(patientLinks, patientActors, options.Env, []string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", // The disk is not what is tested, and machines that build are short of it.
		"CHRONIK_TOPICS_AUTO_CREATE=false", "CHRONIK_LIMITS_DRAIN_TIME=" + lab.Patience.String(),
	})
	return lab.New(t, options)
}

// running starts three nodes with a topic whose replicas are in sync.
func running(t testing.TB, options lab.Options, partitions int32) *lab.Cluster {
	t.Helper()
	c := newCluster(t, options)
	c.StartAll()
	c.Create(topic, partitions, 3)
	c.AwaitInSync(lab.Patience, topic)
	return c
}

// broken is a network for three nodes, or skips the test.
func broken(t *testing.T) *wire.Network {
	t.Helper()
	network, err := wire.New(3)
	if err != nil {
		t.Skipf("no network namespaces here: %v (it takes root and /dev/net/tun)", err)
	}
	t.Cleanup(network.Close)
	return network
}

// seeded returns random numbers, and prints what repeats them.
func seeded(t *testing.T) *rand.Rand {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// The load of the tests that break something. The rate of a measurement shows a stall of a few milliseconds
// in each partition, and two cores carry it with three nodes.
const loadPartitions, loadBytes = 6, 500

var (
	loadRate = form(200, 600) // records a second
	loadTick = form(60*time.Millisecond, 0)
	// warmUp is how many records are acknowledged between two faults, while the clients return to all nodes.
	warmUp = form(100, 600)
)

// options of a load on the topic, with one producer for each node.
func options(c *lab.Cluster, partitions int32, rate, bytes int) load.Options {
	return load.Options{
		Topic: topic, Partitions: partitions, Seeds: c.Seeds(), Impatient: c.Impatient, Rate: rate, Bytes: bytes,
		Tick: loadTick,
	}
}

func startLoad(t testing.TB, o load.Options) *load.Load {
	t.Helper()
	l, err := load.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	return l
}

// awaitServed returns when each of the partitions has acknowledged a record that was sent after a time.
func awaitServed(c *lab.Cluster, l *load.Load, partitions []int32, after time.Duration) {
	c.Until(lab.Patience, "the partitions acknowledge", served(l, partitions, after))
}

func served(l *load.Load, partitions []int32, after time.Duration) func(context.Context) error {
	return func(context.Context) error { return cmp.Or(lab.Permanent(l.Err()), l.Served(partitions, after)) }
}

// awaitAcked returns when so many more records are acknowledged, with a new one on every partition. It
// returns the window in which that happened.
func awaitAcked(c *lab.Cluster, l *load.Load, records int) load.Window {
	from, before := l.Now(), l.Acked()
	awaitServed(c, l, l.Partitions(), from)
	c.Until(lab.Patience, fmt.Sprintf("%d more acknowledged records", records), func(context.Context) error {
		if more := l.Acked() - before; more < records {
			return cmp.Or(lab.Permanent(l.Err()), fmt.Errorf("there are %d", more))
		}
		return nil
	})
	return load.Window{From: from, To: l.Now()}
}

// finish stops the loads and checks that every acknowledged record is there once and in order, read through
// each node, and that all replicas hold the same bytes. What is wrong fails the test and is returned.
func finish(t testing.TB, c *lab.Cluster, loads ...*load.Load) error {
	t.Helper()
	err := verify(t, c, loads...)
	if err != nil {
		t.Error(err)
	}
	return err
}

func verify(t testing.TB, c *lab.Cluster, loads ...*load.Load) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	for _, l := range loads {
		if err := l.Stop(ctx); err != nil {
			return fmt.Errorf("producers must see no error: %w", err)
		}
	}
	for _, n := range c.Running() {
		if err := load.Verify(ctx, n.Kafka, loads...); err != nil {
			return fmt.Errorf("read through node %d: %w", n.ID, err)
		}
	}
	view := c.AwaitInSync(lab.Patience, topic)
	return c.SameReplicas(ctx, topic, view[topic])
}

// outcome is how a line of the table says what finish returned.
func outcome(err error, l *load.Load) string {
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("0 of %d", l.Acked())
}
