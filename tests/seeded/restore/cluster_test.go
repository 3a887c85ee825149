package restore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/nodeapi"
	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	apiKey = "the-key-of-these-tests"
	// deadline bounds a whole history, and patience one wait within it. Both only catch hangs.
	deadline = 3 * time.Hour
	patience = 5 * time.Minute
	// propagation is the virtual time after which all nodes and clients know of a change.
	propagation = 50 * time.Millisecond
)

// cluster is a set of brokers on a network in memory. Package chroniktest does not serve here, because its
// nodes cannot share a file system that injects faults.
type cluster struct {
	ctx     context.Context
	network *memnet.Network
	options []broker.Options
	nodes   []*broker.Running
	asked   int32 // Commands go to this node.
	client  *kgo.Client
	admin   *kadm.Client

	observers []*sharedlogtest.Observer
	sorter    *sharedlogtest.Counts // Each stop adds to these counts.
}

// newCluster returns a cluster that is not started yet. It calls disk and configure once for each node.
func newCluster(ctx context.Context, nodes int, disk func() vfs.FS, configure func(*config.Config)) *cluster {
	c := &cluster{ctx: ctx, network: memnet.New(), asked: 1, sorter: new(sharedlogtest.Counts)}
	var peers []config.Peer
	for id := int32(1); int(id) <= nodes; id++ {
		peers = append(peers, config.Peer{ID: id, Kafka: host(id) + ":9092", Raft: host(id) + ":5001"})
	}
	for _, peer := range peers {
		s := config.Default()
		s.NodeID, s.DataDir = peer.ID, "data"
		s.Bind.Kafka, s.Advertise.Kafka, s.Bind.Metrics = peer.Kafka, peer.Kafka, host(peer.ID)+":10001"
		if nodes > 1 {
			s.Bind.Raft, s.Peers, s.PeerSecret = peer.Raft, peers, "all-nodes-are-in-one-process"
		}
		s.Groups.OffsetsPartitions, s.Transactions.StatePartitions = 1, 1
		s.Admin.APIKey, s.Access.ACLs, s.Access.SuperUsers = apiKey, true, "User:ANONYMOUS"
		s.Remote.BackupInterval = config.Unlimited
		configure(&s)
		log := zerolog.Nop()
		if *showLogs {
			log = zerolog.New(os.Stdout).Level(zerolog.InfoLevel).With().Timestamp().Int32("node", peer.ID).Logger()
		}
		c.options = append(c.options,
			broker.Options{Config: s, Log: log, FS: disk(), Network: c.network.Host(host(peer.ID))})
	}
	return c
}

func host(id int32) string { return fmt.Sprint("node-", id) }

// start starts all nodes on what their disks have.
func (c *cluster) start() {
	c.nodes = make([]*broker.Running, len(c.options))
	errs := make([]error, len(c.options))
	var started sync.WaitGroup
	for i := range c.options {
		observer := sharedlogtest.NewObserver()
		c.observers = append(c.observers, observer)
		c.options[i].Metrics, c.options[i].Trace = observer.Metrics, observer.Trace
		started.Go(func() { c.nodes[i], errs[i] = broker.Start(c.ctx, c.options[i]) })
	}
	started.Wait()
	must(errs...)
	c.client = c.connect()
	c.admin = kadm.NewClient(c.client)
}

// stop stops the nodes that run. It does nothing for a nil cluster.
func (c *cluster) stop() {
	if c == nil {
		return
	}
	if c.client != nil {
		c.client.Close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	errs := make([]error, len(c.nodes))
	var stopped sync.WaitGroup
	for i, node := range c.nodes {
		if node != nil {
			c.sorter.Add(c.observers[i].Counts())
			stopped.Go(func() { errs[i] = node.Stop(ctx) })
		}
	}
	stopped.Wait()
	c.nodes, c.observers, c.client = nil, nil, nil
	must(errs...)
}

// connect returns a new client, which the caller closes.
func (c *cluster) connect(more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers("node-1:9092"), kgo.Dialer(c.network.DialContext), kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.RetryBackoffFn(func(tries int) time.Duration { return 10 * time.Millisecond << min(tries, 6) }),
	}, more...)...)
	must(err)
	return client
}

// RoundTrip sends a request to the HTTP listener of a node.
func (c *cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host += ":10001"
	r.Header.Set(admin.APIKeyHeader, apiKey)
	return (&http.Transport{DialContext: c.network.DialContext, DisableKeepAlives: true}).RoundTrip(r)
}

type command interface{ Run(*session.Session) error }

// run runs a command with --json, and decodes its output into result unless that is nil. An error includes
// the notes that the command has printed.
func (c *cluster) run(one command, result any) error {
	var out, notes bytes.Buffer
	err := one.Run(session.New(session.World{
		Context: c.ctx, Stdin: strings.NewReader(""), Stdout: &out, Stderr: &notes,
		Ask:     func() (*nodeapi.Client, error) { return nodeapi.Over(c, c.asked), nil },
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return c.client, nil },
	}, &session.Flags{JSON: true}))
	if result != nil && (err == nil || out.Len() > 0) {
		must(json.Unmarshal(out.Bytes(), result))
	}
	if err != nil {
		return errors.New(strings.TrimSpace(notes.String() + err.Error()))
	}
	return nil
}

// retry repeats a request until it succeeds.
func retry(request func() error) {
	for end := time.Now().Add(patience); ; time.Sleep(250 * time.Millisecond) {
		if err := request(); err == nil || time.Now().After(end) {
			must(err)
			return
		}
	}
}
