package cluster

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/nodeapi"
	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// deadline bounds each wait, in virtual time.
const deadline = 3 * time.Minute

// world is a cluster in memory and in virtual time. Its slices are indexed by node id.
type world struct {
	t       *testing.T
	network *memnet.Network
	options []broker.Options
	kill    []func()
	log     transcript
}

// transcript is output that can be read while it is written.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (o *transcript) Write(data []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(data)
}

func (o *transcript) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

func inCluster(t *testing.T, nodes int32, change func(*config.Config), test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, network: memnet.New(), options: make([]broker.Options, nodes+1), kill: make([]func(), nodes+1)}
		var starting sync.WaitGroup
		for id := int32(1); id <= nodes; id++ {
			s := config.Default()
			for peer := int32(1); peer <= nodes; peer++ {
				host := fmt.Sprint("node-", peer)
				s.Peers = append(s.Peers, config.Peer{ID: peer, Kafka: host + ":9092", Raft: host + ":5001"})
			}
			s.NodeID, s.DataDir, s.PeerSecret = id, "data", "all-nodes-are-in-one-process"
			s.Bind.Metrics = fmt.Sprint("127.0.0.1:", 10000+id)
			s.Storage.WALFileBytes, s.Storage.CheckpointBytes, s.Storage.ReserveBytes = 4<<20, 16<<20, 0
			if change != nil {
				change(&s)
			}
			log := zerolog.New(&w.log).Level(zerolog.InfoLevel)
			w.options[id] = broker.Options{Config: s, FS: vfs.NewMem(), Network: w.network, Log: log}
			starting.Go(func() { w.start(id) })
		}
		starting.Wait()
		for id := int32(1); id <= nodes; id++ {
			w.run(id, &statusCommand{Wait: deadline}).succeeds()
		}
		test(w)
	})
}

// start runs a node. Like the server process, the node ends as soon as it reports a fatal error.
func (w *world) start(id int32) {
	ctx, cancel := context.WithTimeout(w.t.Context(), deadline)
	defer cancel()
	running, err := broker.Start(ctx, w.options[id])
	if err != nil {
		w.t.Errorf("node %d: %v", id, err)
		return
	}
	alive, kill := context.WithCancel(w.t.Context())
	var process sync.WaitGroup
	process.Go(func() {
		select {
		case <-running.Done():
		case <-alive.Done():
		}
		running.System().Shutdown()
	})
	w.kill[id] = func() { kill(); process.Wait() }
	w.t.Cleanup(w.kill[id])
}

func (w *world) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) node(id int32) *nodeapi.Client {
	client := nodeapi.At("http://"+w.options[id].Config.Bind.Metrics, "", nil)
	client.DialEachRequest(w.network.Host("127.0.0.1").DialContext)
	return client
}

func (w *world) kafka() *kadm.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers("node-1:9092"), kgo.Dialer(w.network.DialContext), kgo.DisableClientMetrics())
	w.must(nil, err)
	w.t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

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
	out       transcript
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
