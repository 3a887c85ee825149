package restore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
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

// cluster is a set of brokers on a network in memory.
type cluster struct {
	*testcluster.Cluster
	ctx    context.Context
	name   string // The hosts are NAME-1 and so on.
	asked  int32  // Commands go to this node.
	client *kgo.Client
	admin  *kadm.Client

	observers []*sharedlogtest.Observer
	sorter    *sharedlogtest.Counts // Each stop adds to these counts.
}

// newCluster returns a cluster that is not started yet. It calls disk and configure once for each node.
func newCluster(ctx context.Context, nodes int, disk func() vfs.FS, configure func(*config.Config)) *cluster {
	c := &cluster{ctx: ctx, name: "node", asked: 1, sorter: new(sharedlogtest.Counts)}
	c.Cluster = testcluster.New(nodes, func(n *testcluster.Node) {
		s := &n.Config
		s.Bind.Metrics, s.Storage = n.Hostname+":10001", config.Default().Storage
		s.Groups.OffsetsPartitions, s.Transactions.StatePartitions = 1, 1
		s.Admin.APIKey, s.Access.ACLs, s.Access.SuperUsers = apiKey, true, "User:ANONYMOUS"
		s.Remote.BackupInterval, s.Remote.AgeKeyFile = config.Unlimited, encrypted.KeyFile()
		if configure(s); s.Remote.URL == "" {
			s.Remote.AgeKeyFile = ""
		}
		n.FS, n.Timeout, n.Log = disk(), patience, n.Log.Output(os.Stdout)
		if !*showLogs {
			n.Log = zerolog.Nop()
		}
	})
	return c
}

// start starts all nodes on what their disks have.
func (c *cluster) start() {
	for _, n := range c.Nodes {
		observer := sharedlogtest.NewObserver()
		c.observers = append(c.observers, observer)
		n.Metrics, n.Trace = observer.Metrics, observer.Trace
	}
	must(c.Start())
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
	for i, n := range c.Nodes {
		if n.Running() != nil {
			c.sorter.Add(c.observers[i].Counts())
		}
	}
	c.observers, c.client = nil, nil
	must(c.Stop())
}

// connect returns a new client, which the caller closes.
func (c *cluster) connect(more ...kgo.Opt) *kgo.Client {
	client, err := c.NewClient(append([]kgo.Opt{
		kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.RetryBackoffFn(func(tries int) time.Duration { return 10 * time.Millisecond << min(tries, 6) }),
	}, more...)...)
	must(err)
	return client
}

// resolve returns the address that the same node has in this cluster, as a name in the DNS would.
func (c *cluster) resolve(address string) string {
	_, node, _ := strings.Cut(address, "-")
	return c.name + "-" + node
}

// RoundTrip sends a request to the HTTP listener of a node.
func (c *cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = c.resolve(r.URL.Host) + ":10001"
	r.Header.Set(admin.APIKeyHeader, apiKey)
	return c.HTTPClient().Transport.RoundTrip(r)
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
