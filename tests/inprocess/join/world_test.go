package join

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/nodeapi"
	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	patience = time.Minute // in virtual time
	apiKey   = "the-key-of-the-operators"
)

// world is a network with machines.
type world struct {
	*testing.T
	network *memnet.Network
	nodes   []*node

	mu  sync.Mutex
	log bytes.Buffer
}

func (w *world) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Write(line)
}

func (w *world) logged(text string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.log.String(), text)
}

func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, network: memnet.New()}
		defer func() {
			stop(w.nodes...)
			if time.Sleep(patience); t.Failed() {
				t.Log(w.log.String())
			}
		}()
		test(w)
	})
}

func (w *world) until(what string, check func() error) {
	w.Helper()
	for begun := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Since(begun) > patience {
			w.Fatalf("%s: %v", what, err)
		}
	}
}

// node is a machine with a configuration and a disk.
type node struct {
	config.Config
	w     *world
	host  string
	disk  *vfs.Mem
	trace func(kit.Address, any)

	cancel  context.CancelFunc
	started chan struct{} // closed when running and err are set
	running *broker.Running
	err     error
}

// node returns the machine node-<id>, which joins the given addresses.
func (w *world) node(id int32, join string) *node {
	n := &node{Config: config.Default(), w: w, host: fmt.Sprint("node-", id), disk: vfs.NewMem()}
	n.NodeID, n.Join, n.DataDir = id, join, "/data"
	n.Bind.Kafka, n.Bind.Metrics = n.host+":9092", n.host+":10000"
	n.PeerSecret, n.Admin.APIKey = "the-secret-of-the-nodes", apiKey
	n.Storage.WALFileBytes, n.Storage.CheckpointBytes, n.Storage.ReserveBytes = 1<<20, 4<<20, 0
	n.Groups.OffsetsPartitions = 1
	w.nodes = append(w.nodes, n)
	return n
}

// first returns node 1, which has a Raft port and no peers.
func (w *world) first() *node {
	n := w.node(1, "")
	n.Bind.Raft = ":5001"
	return n
}

// initialVoters starts the nodes 1 to 3, which list each other in [[peers]].
func (w *world) initialVoters() (one, two, three *node) {
	all := []*node{w.node(1, ""), w.node(2, ""), w.node(3, "")}
	for _, n := range all {
		for _, peer := range all {
			n.Peers = append(n.Peers, config.Peer{ID: peer.NodeID, Kafka: peer.host, Raft: peer.host})
		}
	}
	serve(all...)
	return all[0], all[1], all[2]
}

// grown starts node 1, and lets the nodes 2 and 3 join it.
func (w *world) grown() (one, two, three *node) {
	one, two, three = w.first(), w.node(2, "node-1"), w.node(3, "node-1")
	serve(one, two, three)
	one.sees(3)
	return one, two, three
}

func (n *node) start() *node {
	var ctx context.Context
	ctx, n.cancel = context.WithTimeout(context.Background(), 2*patience)
	n.started = make(chan struct{})
	options := broker.Options{
		Config: n.Config, FS: n.disk, Network: n.w.network.Host(n.host), Trace: n.trace,
		Log: zerolog.New(n.w).Level(zerolog.InfoLevel).With().Timestamp().Str("on", n.host).Logger(),
	}
	go func() {
		defer close(n.started)
		n.running, n.err = broker.Start(ctx, options)
	}()
	return n
}

// serve starts the nodes that are stopped, and waits until all serve.
func serve(nodes ...*node) {
	for _, n := range nodes {
		if n.started == nil {
			n.start()
		}
	}
	for _, n := range nodes {
		n.w.Helper()
		if <-n.started; n.err != nil {
			n.w.Fatalf("%s: %v", n.host, n.err)
		}
	}
}

func stop(nodes ...*node) {
	for _, n := range nodes {
		if n.started == nil {
			continue
		}
		n.cancel()
		if <-n.started; n.running != nil {
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			_ = n.running.Stop(ctx) // A node that was removed reports that again.
			cancel()
		}
		n.started = nil
	}
}

func (n *node) wipe() *node {
	stop(n)
	n.disk = vfs.NewMem()
	return n
}

// fails starts the node, and expects it to give up with an error that contains text.
func (n *node) fails(text string) {
	n.w.Helper()
	if <-n.start().started; n.err == nil || !strings.Contains(n.err.Error(), text) {
		n.w.Fatalf("%s: got %v, want %q", n.host, n.err, text)
	}
	stop(n)
}

// RoundTrip sends an operator's request to the node's HTTP listener.
func (n *node) RoundTrip(request *http.Request) (*http.Response, error) {
	request.URL.Host = n.Bind.Metrics
	request.Header.Set(admin.APIKeyHeader, n.Admin.APIKey)
	return (&http.Transport{DialContext: n.w.network.DialContext, DisableKeepAlives: true}).RoundTrip(request)
}

func (n *node) status() (admin.Status, error) { return nodeapi.Over(n, n.NodeID).Status(n.w.Context()) }

// showsSetting checks one value of GET /admin/config.
func (n *node) showsSetting(key, want string) {
	n.w.Helper()
	shown, err := nodeapi.Over(n, n.NodeID).Config(n.w.Context())
	values := map[string]string{}
	for _, one := range shown.Settings {
		values[one.Key] = one.Value
	}
	if values[key] != want {
		n.w.Errorf("%s shows %s as %q, %v, want %q", n.host, key, values[key], err, want)
	}
}

// waits expects the status and the log to give text as the reason why the node does not serve.
func (n *node) waits(text string) {
	n.w.Helper()
	n.w.until(n.host+" says "+text, func() error {
		s, err := n.status()
		if err == nil && (s.Ready || !strings.Contains(fmt.Sprint(s.Problems), text) || n.w.logged(text) == 0) {
			err = fmt.Errorf("ready %v, problems %q", s.Ready, s.Problems)
		}
		return err
	})
}

// sees waits until the node reports a healthy cluster of count nodes.
func (n *node) sees(count int) {
	n.w.Helper()
	n.w.until(fmt.Sprint(n.host, " sees ", count), func() error {
		s, err := n.status()
		if err == nil && (len(s.Nodes) != count || len(s.Problems) > 0) {
			err = fmt.Errorf("nodes %+v, problems %q", s.Nodes, s.Problems)
		}
		return err
	})
}

func (n *node) change(name string, request any) {
	n.w.Helper()
	n.w.until(name, func() error {
		changed, err := nodeapi.Over(n, n.NodeID).Change(n.w.Context(), name, request)
		if err == nil && changed.UnderWay {
			err = fmt.Errorf("under way: %s", changed.Message)
		}
		return err
	})
}

func (n *node) remove(others ...*node) {
	n.w.Helper()
	for _, other := range others {
		n.change("remove-node", admin.RemoveNode{ID: other.NodeID})
		stop(other)
	}
}

func (n *node) client() *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(n.Bind.Kafka), kgo.Dialer(n.w.network.DialContext))
	if err != nil {
		n.w.Fatal(err)
	}
	return client
}
