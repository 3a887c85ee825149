package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/schemahistory"
)

const schemasTopic = "_schemas"

// enableRegistry turns the schema registry on for the next start of a node, and returns its URL.
func enableRegistry(t testing.TB, n *lab.Node) string {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	n.Env = append(n.Env, "CHRONIK_REGISTRY_BIND="+address)
	return "http://" + address
}

func registryClient(t testing.TB) *http.Client {
	client := &http.Client{Timeout: lab.Patience, Transport: &http.Transport{MaxIdleConnsPerHost: 64}}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

// TestRegistryLeaderKilled has six clients register, read and delete schemas, with each request on a random
// node. Meanwhile it kills the leader of _schemas several times, and then the whole cluster.
func TestRegistryLeaderKilled(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost}})
	var urls []string
	for _, n := range c.Members() {
		urls = append(urls, enableRegistry(t, n))
	}
	c.StartAll()
	history, client := schemahistory.New(), registryClient(t)
	stop := startSchemaWriters(t, history, client, urls)
	defer stop()
	awaitSchemaWrites(c, history)
	for range form(4, 20) {
		leader := c.Node(c.AwaitInSync(lab.Patience, schemasTopic)[schemasTopic][0].Leader)
		leader.Kill()
		awaitSchemaWrites(c, history)
		leader.Start()
		awaitSchemaWrites(c, history)
	}
	killAll(c)
	c.StartAll()
	awaitSchemaWrites(c, history)
	stop()
	for _, url := range urls {
		auditor := history.Auditor()
		c.Until(lab.Patience, "read all schemas from "+url, func(ctx context.Context) error {
			return auditor.Finish(ctx, client, url)
		})
	}
	t.Logf("%+v", history.Counts())
	figure := fmt.Sprint("0 of ", history.Counts().Registrations)
	if err := history.Err(); err != nil {
		figure = err.Error()
	}
	row(t, "leader of _schemas killed with -9: schema ids lost or changed", "0", history.Err() == nil, "%s", figure)
}

func startSchemaWriters(t *testing.T, h *schemahistory.History, client *http.Client, urls []string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	seeds := seeded(t)
	var writers sync.WaitGroup
	for range 6 {
		random := rand.New(rand.NewPCG(seeds.Uint64(), 0))
		writers.Go(func() {
			for writer := h.Writer(random); ctx.Err() == nil; {
				// Most requests follow without a pause, so that a read can arrive before the replicated write.
				if err := writer.Step(ctx, client, urls[random.IntN(len(urls))]); err != nil || random.IntN(4) == 0 {
					lab.Pass(ctx, 30*time.Millisecond)
				}
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

// awaitSchemaWrites returns when more registrations and a permanent delete have been acknowledged.
func awaitSchemaWrites(c *lab.Cluster, h *schemahistory.History) {
	before := h.Counts()
	c.Until(lab.Patience, "the registry acknowledges writes", func(context.Context) error {
		now := h.Counts()
		if now.Registrations < before.Registrations+20 || now.PermanentDeletes == before.PermanentDeletes {
			return cmp.Or(lab.Permanent(h.Err()), fmt.Errorf("got %+v after %+v", now, before))
		}
		return nil
	})
}
