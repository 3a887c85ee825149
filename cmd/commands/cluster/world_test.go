package cluster

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

// deadline bounds each wait, in virtual time.
const deadline = 3 * time.Minute

// world is a cluster in memory and in virtual time.
type world struct {
	*testcluster.Cluster
	t *testing.T
}

func inCluster(t *testing.T, nodes int32, change func(*config.Config), test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, Cluster: testcluster.Start(t, int(nodes), func(n *testcluster.Node) {
			// Like the server process, the node ends as soon as it reports a fatal error.
			n.OnFailure = func(running *broker.Running) { running.System().Shutdown() }
			s := &n.Config
			s.Peers, s.Bind.Metrics = testcluster.Peers(int(nodes)), fmt.Sprint("127.0.0.1:", 10000+s.NodeID)
			s.Storage.CheckpointBytes, n.Timeout = 16<<20, deadline
			if change != nil {
				change(s)
			}
		})}
		for id := int32(1); id <= nodes; id++ {
			w.run(id, &statusCommand{Wait: deadline}).succeeds()
		}
		test(w)
	})
}

func (w *world) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) node(id int32) *nodeapi.Client {
	client := nodeapi.At("http://"+w.Nodes[id-1].Config.Bind.Metrics, "", nil)
	client.DialEachRequest(w.Network.Host("127.0.0.1").DialContext)
	return client
}

func (w *world) kafka() *kadm.Client {
	return kadm.NewClient(w.Client(w.t, kgo.DisableClientMetrics()))
}

func (w *world) kill(id int32) { w.must(nil, w.Nodes[id-1].Kill()) }

func (w *world) create(topic string, partitions int32, replicas int16) {
	w.must(w.kafka().CreateTopic(w.t.Context(), partitions, replicas, nil, topic))
	time.Sleep(time.Second)
}

func (w *world) controller() int32 {
	status, err := w.node(1).Status(w.t.Context())
	w.must(nil, err)
	return status.Controller
}

// expectMetrics checks series of the reconciler, which are given without their common prefix.
func (w *world) expectMetrics(series ...string) {
	w.t.Helper()
	_, page, err := w.node(w.controller()).Call(w.t.Context(), deadline, http.MethodGet, "/metrics", nil)
	w.must(nil, err)
	for _, one := range series {
		if !strings.Contains(string(page), "chronik_reconciler_"+one+"\n") {
			w.t.Errorf("the controller lacks the series %s", one)
		}
	}
}

type command interface {
	Run(context.Context, *nodeapi.Client, *show.Printer) error
}

// inJSON runs a command as with --json.
type inJSON struct{ command }

func (j inJSON) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	out.JSON = true
	return j.command.Run(ctx, node, out)
}

// invocation is a command that runs in the background.
type invocation struct {
	t         *testing.T
	out       testcluster.Log
	done      chan error
	interrupt func()
}

func (w *world) run(id int32, c command) *invocation { return invoke(w.t, w.node(id), c) }

func invoke(t *testing.T, node *nodeapi.Client, c command) *invocation {
	ctx, cancel := context.WithTimeout(t.Context(), 2*deadline)
	i := &invocation{t: t, done: make(chan error, 1), interrupt: cancel}
	go func() { i.done <- c.Run(ctx, node, show.NewPrinter(&i.out, false, false)) }()
	return i
}

func (i *invocation) succeeds(wants ...string) string {
	i.t.Helper()
	if err := <-i.done; err != nil {
		i.t.Fatalf("got %v after\n%s", err, &i.out)
	}
	contains(i.t, i.out.String(), wants...)
	return i.out.String()
}

func (i *invocation) fails(wants ...string) {
	i.t.Helper()
	err := <-i.done
	if err == nil {
		i.t.Fatalf("got no error after\n%s", &i.out)
	}
	contains(i.t, i.out.String()+err.Error(), wants...)
}

func contains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("got no %q in\n%s", want, text)
		}
	}
}
