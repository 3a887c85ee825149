package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// step puts another version on a node.
type step struct {
	node   int32
	older  bool
	killed bool // The node gets no time for checkpoints.
}

// TestNodeByNode replaces the latest release on one node after the other while clients write, to topics with
// two and three replicas. Everything is served meanwhile. Nodes can go back, also after all were upgraded.
func TestNodeByNode(t *testing.T) {
	t.Parallel()
	for name, steps := range map[string][]step{
		"forward": {{node: 1}, {node: 2}, {node: 3}},
		"and back": {
			{node: 3}, {node: 1}, {node: 3, older: true}, {node: 2}, {node: 3},
			{node: 1, older: true, killed: true}, {node: 2, older: true}, {node: 3, older: true},
		},
	} {
		t.Run(name, func(t *testing.T) { replaceNodes(t, latestRelease(t), steps) })
	}
}

const (
	partitions = 6
	// recordsPerStep is how many records each load gets acknowledged while a node is down, and again when it is back.
	recordsPerStep = 120
)

// expectedWarnings are those of nodes whose peers are replaced, besides the warnings that lab always expects.
var expectedWarnings = []string{`^broker is not a member of the cluster yet$`}

func startReleased(t *testing.T, release string, env ...string) *lab.Cluster {
	t.Helper()
	c := newReleased(t, release, env...)
	c.StartAll()
	return c
}

// newReleased prepares three nodes of a release. Their time limits are too long for a slow machine to
// reach them.
func newReleased(t *testing.T, release string, env ...string) *lab.Cluster {
	t.Helper()
	deadline := node.Deadline.String()
	return lab.New(t, lab.Options{
		Binary: serverOf(t, release), Nodes: 3, Warnings: expectedWarnings,
		Env: append(env,
			"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB", "CHRONIK_TOPICS_AUTO_CREATE=false",
			"CHRONIK_LIMITS_HOLD_TIME=unlimited", "CHRONIK_LIMITS_PEER_SILENCE="+deadline,
			"CHRONIK_LIMITS_REQUEST_TIME="+deadline, "CHRONIK_LIMITS_DRAIN_TIME="+deadline),
	})
}

// loadedTopics have three and two replicas.
var loadedTopics = []string{"three", "two"}

// startLoads returns when producers write to all partitions of loadedTopics.
func startLoads(t *testing.T, c *lab.Cluster) (loads []*load.Load) {
	for i, name := range loadedTopics {
		// One replica may be missing.
		create(t, c, c.Client(c.Node(1)), name, partitions, int16(3-i), "min.insync.replicas", fmt.Sprint(2-i))
		c.AwaitInSync(node.Deadline, name)
		l, err := load.Start(load.Options{
			Topic: name, Partitions: partitions, Seeds: c.Seeds(), Impatient: c.Impatient, Rate: 150, Bytes: 200,
		})
		must(t, err)
		t.Cleanup(l.Close)
		loads = append(loads, l)
	}
	await(c, loads)
	return loads
}

func replaceNodes(t *testing.T, release string, steps []step) {
	t.Parallel()
	c := startReleased(t, release)
	loads := startLoads(t, c)
	for _, s := range steps {
		n := c.Node(s.node)
		if s.killed {
			n.Kill()
		} else {
			n.Stop()
		}
		n.Binary = current
		if s.older {
			n.Binary = serverOf(t, release)
		}
		await(c, loads)
		n.Start()
		c.AwaitInSync(node.Deadline, loadedTopics...)
		await(c, loads)
	}
	verifyLoads(t, c, loads)
}

// verifyLoads ends the loads after the loss of a node, and reads all acknowledged records through each node.
func verifyLoads(t *testing.T, c *lab.Cluster, loads []*load.Load) {
	// Partitions with two replicas have their witnesses, and so survive the loss of a node.
	c.Until(node.Deadline, "witnesses for two copies", func(context.Context) error { return witnesses(c) })
	c.Node(2).Kill()
	await(c, loads)
	c.Node(2).Start()
	c.AwaitInSync(node.Deadline, loadedTopics...)
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	for _, l := range loads {
		if err := l.Stop(ctx); err != nil {
			t.Errorf("producers must see no error: %v", err)
		}
		for _, n := range c.Members() {
			if err := load.Verify(ctx, n.Kafka, l); err != nil {
				t.Errorf("read through node %d: %v", n.ID, err)
			}
		}
		t.Logf("%d records", l.Acked())
	}
}

// create creates a topic with configs that are given as pairs of key and value.
func create(t *testing.T, c *lab.Cluster, client *kgo.Client, name string, count int32, replicas int16, configs ...string) {
	t.Helper()
	retry(t, c, "create "+name, kerr.TopicAlreadyExists, func(ctx context.Context) error {
		return topics.CreateReplicated(ctx, client, name, count, replicas, kept(configs...))
	})
}

// retry repeats a request while its error is retriable, as it is when the controller or a leader changes meanwhile.
// An attempt that failed in this way may have had its effect, and a later one then gets the error alreadyDone.
func retry(t *testing.T, c *lab.Cluster, what string, alreadyDone error, request func(context.Context) error) {
	t.Helper()
	repeated := false
	c.Until(node.Deadline, what, func(ctx context.Context) error {
		err := request(ctx)
		if err == nil || repeated && errors.Is(err, alreadyDone) {
			return nil
		}
		if !kerr.IsRetriable(err) {
			t.Fatalf("%s: %v", what, err)
		}
		repeated = true
		return err
	})
}

// await returns when each load has got recordsPerStep more records acknowledged, and on each partition one that
// was sent after the call.
func await(c *lab.Cluster, loads []*load.Load) {
	var checks []func(context.Context) error
	for _, l := range loads {
		now, want := l.Now(), l.Acked()+recordsPerStep
		checks = append(checks, func(context.Context) error {
			if got := l.Acked(); got < want {
				return errors.Join(fmt.Errorf("%d of %d records are acknowledged", got, want), l.Err())
			}
			return l.Served(l.Partitions(), now)
		})
	}
	for _, check := range checks {
		c.Until(node.Deadline, "records on all partitions", check)
	}
}

// witnesses fails while not every partition with two copies has a witness.
func witnesses(c *lab.Cluster) error {
	count := 0
	for _, n := range c.Members() {
		tree, err := n.Command("tree", "--all")
		if err != nil {
			return err
		}
		count += strings.Count(tree, "-witness-")
	}
	if count != partitions {
		return fmt.Errorf("%d partitions have %d witnesses", partitions, count)
	}
	return nil
}
