package console_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// blank is a console without pages.
type blank struct{ http.Handler }

func (blank) Close() {}

// counter counts the steps of searches that are alive.
type counter struct {
	mu         sync.Mutex
	live, most int
}

func (c *counter) note(who kit.Address, message any) {
	if !strings.HasPrefix(who.Name(), "search-") {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch message.(type) {
	case kit.Started:
		c.live++
		c.most = max(c.most, c.live)
	case kit.Stopped:
		c.live--
	}
}

// start runs one node in memory with a topic of one record, and returns what its pages would get.
func start(t *testing.T, trace func(kit.Address, any)) *console.Host {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var host *console.Host
	member := testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.Config.Bind.Metrics, n.Trace = "node-1:9093", trace
		n.Pages = func(made *console.Host) console.Pages {
			host = made
			return blank{http.NotFoundHandler()}
		}
	}).StopAtEnd(t).Nodes[0]
	create := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "things", 1, 1
	create.Topics, create.TimeoutMillis = append(create.Topics, topic), 10_000
	create.SetVersion(7)
	if _, err := member.Request(create); err != nil {
		t.Fatal(err)
	}
	node := member.Running()
	written, err := kit.Ask[broker.Produced](ctx, node.System(), node.Broker(), func(a kit.Address) any {
		return broker.Produce{Topic: "things", Records: []broker.Record{{Value: []byte("lamp")}}, ReplyTo: a}
	})
	if err != nil || written.Err != nil {
		t.Fatal(err, written.Err)
	}
	return host
}

var someone = console.Person{Principal: console.Nobody, Address: "127.0.0.1:1"}

func things() search.Query {
	return search.Query{Topic: "things", Most: 10, Cut: 10, Parts: []search.Part{{Until: 1}}}
}

// TestManySearchesTakeTurns: however many people search at once, few steps run, and everybody has a response:
// the records, or that there are too many.
func TestManySearchesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var live counter
		host := start(t, live.note)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var all sync.WaitGroup
		var mu sync.Mutex
		served := 0
		for range 100 {
			all.Go(func() {
				found, err := host.Search(ctx, someone, host.NodeID, things())
				mu.Lock()
				defer mu.Unlock()
				switch {
				case err == nil && len(found.Parts[0].Hits) == 1:
					served++
				case err == nil || !strings.Contains(err.Error(), "too many people search"):
					t.Errorf("got %+v, %v", found, err)
				}
			})
		}
		all.Wait()
		if served < 30 || live.most > 2 {
			t.Errorf("%d searches were served and %d ran at once, want 30 or more and at most 2", served, live.most)
		}
	})
}

// TestASearchOutlivesItsCaller by one step only: who has gone leaves nothing behind, and the next one is served.
func TestASearchOutlivesItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var live counter
		host := start(t, live.note)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		gone, leave := context.WithCancel(t.Context())
		leave()
		for range 20 {
			if _, err := host.Search(gone, someone, host.NodeID, things()); err == nil {
				t.Log("it was quicker than who has gone")
			}
		}
		if found, err := host.Search(ctx, someone, host.NodeID, things()); err != nil || len(found.Parts[0].Hits) != 1 {
			t.Errorf("got %+v, %v", found, err)
		}
		time.Sleep(20 * time.Second)
		live.mu.Lock()
		defer live.mu.Unlock()
		if live.live != 0 {
			t.Errorf("%d steps are still there", live.live)
		}
	})
}
