//test:race

package broker

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Most tests of this package run in the virtual time of testing/synctest, on a file system and a network in
// memory. Time passes there only while every goroutine waits, so a loop that tries again has to pause: use
// eventually. A test runs in real time when it is about real files or sockets, or when members of a group commit
// during a rebalance: franz-go then waits for a sync.Mutex, which keeps virtual time from passing.

// patience is the deadline against hangs.
const patience = 2 * time.Minute

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// disk is where a node keeps its data.
type disk struct {
	fs  vfs.FS
	dir string
}

func memoryDisk() disk { return disk{vfs.NewMem(), "/data"} }

func realDisk(t *testing.T) disk { return disk{vfs.OS(), t.TempDir()} }

// optionsFor returns the options of a node with a Kafka listener at port 9092 of a host, and no HTTP listener.
func optionsFor(d disk, network *memnet.Network, host string) Options {
	settings := config.Default()
	settings.DataDir = d.dir
	settings.Bind.Kafka, settings.Advertise.Kafka, settings.Bind.Metrics = host+":9092", host+":9092", config.Off
	settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
	return Options{Config: settings, Log: zerolog.Nop(), FS: d.fs, Network: network}
}

// embedded starts a node with optionsFor, after change has seen them; change may be nil.
func embedded(t *testing.T, d disk, network *memnet.Network, host string, change func(*Options)) *Running {
	t.Helper()
	options := optionsFor(d, network, host)
	if change != nil {
		change(&options)
	}
	running, err := Start(bounded(t), options)
	if err != nil {
		t.Fatal(err)
	}
	return running
}

func stopNode(t *testing.T, running *Running) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience) // that of the test ends before its cleanups
	defer cancel()
	if err := running.Stop(ctx); err != nil {
		t.Errorf("stop: %v", err)
	}
}

// node is a running broker with both listeners and a client.
type node struct {
	t        *testing.T
	network  Network
	running  *Running
	saboteur *saboteur
	client   *kgo.Client
	acked    []bool // of every record that was sent: one that was not acked may be there or not
}

// loopback is the network of the machine.
type loopback struct {
	net.ListenConfig
	net.Dialer
}

func startNode(t *testing.T) *node { return startNodeOn(t, memoryDisk(), memnet.New()) }

// startNodeOn starts a node that checks retention and transactions often. Each change sees its options.
func startNodeOn(t *testing.T, d disk, network Network, changes ...func(*Options)) *node {
	t.Helper()
	n := &node{t: t, network: network, saboteur: newSaboteur()}
	n.running = embedded(t, d, nil, "", func(o *Options) {
		o.Network, o.Trace = network, n.saboteur.trace
		c := &o.Config
		c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
		c.Log.RetentionCheckInterval, c.Transactions.AbortCheckInterval = 20*time.Millisecond, 20*time.Millisecond
		c.Groups.InitialRebalanceDelay, c.Groups.ConsumerHeartbeat = 0, 50*time.Millisecond
		c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 4, 4
		for _, change := range changes {
			change(o)
		}
	})
	// It tries again soon and for long: twenty times, as it would by itself, are over before a repair may be.
	n.client = n.newClient(kgo.AllowAutoTopicCreation(),
		kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond }),
		kgo.RequestRetries(int(patience/(10*time.Millisecond))), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.ProducerLinger(0))
	t.Cleanup(n.client.Close)
	return n
}

func (n *node) stop() {
	n.t.Helper()
	stopNode(n.t, n.running)
}

// newClient returns another client of the node, which the caller closes.
func (n *node) newClient(options ...kgo.Opt) *kgo.Client {
	n.t.Helper()
	all := []kgo.Opt{kgo.SeedBrokers(n.running.Addr()), kgo.Dialer(n.network.DialContext)}
	client, err := kgo.NewClient(append(all, options...)...)
	if err != nil {
		n.t.Fatal(err)
	}
	return client
}

// get returns a page of the HTTP listener. Any status but 200 is an error that has the text of the page.
func (n *node) get(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.running.AdminAddr()+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := (&http.Transport{DialContext: n.network.DialContext, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return text, err
}

// readiness returns why the node is not ready, nil if it is.
func (n *node) readiness(ctx context.Context) error {
	_, err := n.get(ctx, "/readyz")
	return err
}

func (n *node) status(ctx context.Context) (status admin.Status) {
	n.t.Helper()
	text, err := n.get(ctx, "/admin/status")
	if err == nil {
		err = json.Unmarshal(text, &status)
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return status
}

// bounded returns a context that ends with the test, or when patience has run out.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// receive returns the next value of a channel, or ends the test when patience has run out.
func receive[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(patience):
		t.Fatalf("got no %T within %v", value, patience)
	}
	return value
}

// eventually tries again, after ever longer pauses, until ok returns true. The test ends with the context.
func eventually(ctx context.Context, t *testing.T, what string, ok func() bool) {
	t.Helper()
	for pause := time.Millisecond; !ok(); pause = min(2*pause, 100*time.Millisecond) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			t.Fatalf("not seen in time: %s", what)
		}
	}
}
