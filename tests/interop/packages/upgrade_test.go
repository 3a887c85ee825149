package packages

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// cluster has three real nodes that are restarted one after the other.
type cluster struct {
	t       *testing.T
	nodes   []*node.Process
	options []node.Options
}

func startCluster(ctx context.Context, t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, nodes: make([]*node.Process, 3)}
	var peers []string
	for range c.nodes {
		kafka, raft, http := free(t), free(t), free(t)
		_, kafkaPort, _ := net.SplitHostPort(kafka)
		_, raftPort, _ := net.SplitHostPort(raft)
		peers = append(peers, fmt.Sprintf("127.0.0.1:%s:0:%s", kafkaPort, raftPort))
		c.options = append(c.options, node.Options{Binary: binary, Data: t.TempDir(), Address: kafka, HTTP: http})
	}
	for i := range c.nodes {
		c.options[i].Env = []string{
			fmt.Sprint("CHRONIK_NODE_ID=", i+1), "CHRONIK_CLUSTER_PEERS=" + strings.Join(peers, ","),
			"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB",
			fmt.Sprint("CHRONIK_LIMITS_PEER_SILENCE=", node.Deadline), // A stalled machine takes no node out of the ISR.
		}
		c.launch(i)
	}
	for _, one := range c.nodes {
		if err := one.Await(ctx); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func free(t *testing.T) string {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

func (c *cluster) launch(i int) {
	c.t.Helper()
	one, err := node.Launch(c.options[i])
	if err != nil {
		c.t.Fatal(err)
	}
	c.nodes[i] = one
	c.t.Cleanup(one.Kill)
}

// get returns the status of an answer, and decodes it if it is to.
func (c *cluster) get(ctx context.Context, i int, path string, into any) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.options[i].HTTP+path, http.NoBody)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if into != nil {
		err = json.NewDecoder(response.Body).Decode(into)
	}
	return response.StatusCode, err
}

// untilReady asks as a probe does.
func (c *cluster) untilReady(ctx context.Context, i int) {
	c.t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		if status, err := c.get(ctx, i, "/readyz?exclude=disk&include=copies", nil); err == nil && status == http.StatusOK {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			c.t.Fatalf("node %d does not get ready\n%s", i+1, c.nodes[i].Log())
		}
	}
}

// behind returns the partitions whose leaders say that a node lacks records.
func (c *cluster) behind(ctx context.Context, id int32) (partitions []string) {
	c.t.Helper()
	for i := range c.nodes {
		var status admin.Status
		if _, err := c.get(ctx, i, "/admin/status", &status); err != nil {
			c.t.Fatal(err)
		}
		for _, one := range status.Unsettled {
			if one.Leader == int32(i+1) && !slices.Contains(one.InSync, id) {
				partitions = append(partitions, fmt.Sprint(one.Topic, "-", one.Partition))
			}
		}
	}
	return partitions
}

// TestARestartedNodeIsReadyWhenItHasCaughtUp restarts nodes as Kubernetes does, the next one when the last one is ready,
// while others write. When a node says that it is, the leaders of all its partitions say so, too: whoever is stopped next
// leaves two whole copies.
func TestARestartedNodeIsReadyWhenItHasCaughtUp(t *testing.T) {
	t.Parallel()
	ctx := bounded(t)
	c := startCluster(ctx, t)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.options[0].Address, c.options[1].Address, c.options[2].Address),
		kgo.DefaultProduceTopic("orders"), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := topics.CreateReplicated(ctx, client, "orders", 9, 3, nil); err != nil {
		t.Fatal(err)
	}
	write := func() {
		t.Helper()
		var batch []*kgo.Record
		for range 200 {
			batch = append(batch, &kgo.Record{Value: make([]byte, 100_000)})
		}
		if err := client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for i := len(c.nodes) - 1; i >= 0; i-- {
		if err := c.nodes[i].Stop(node.Deadline); err != nil {
			t.Fatal(err)
		}
		write()
		c.launch(i)
		c.untilReady(ctx, i)
		if behind := c.behind(ctx, int32(i+1)); len(behind) > 0 {
			t.Errorf("node %d says that it is ready, and lacks records of %v", i+1, behind)
		}
	}
}
