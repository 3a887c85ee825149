package lab

import (
	"context"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/wire"
)

// Patience is the timeout of every step. It detects hangs and is not a performance bound.
const Patience = node.Deadline

// Options configure a Cluster.
type Options struct {
	Binary string
	Nodes  int
	// Spare nodes have addresses and are no peers of the others: they can be added later.
	Spare   int
	Env     []string      // "CHRONIK_...=..." for all nodes
	Network *wire.Network // nil: loopback
	Folders []string      // where the nodes keep their data, by id - 1; nil: in a folder of the test
	// Warnings are regular expressions on the messages that the nodes may log as a warning or worse.
	Warnings []string
	// Lines are regular expressions on whole lines that may be logged, where a message does not say why.
	Lines []string
	// Strict also fails the test for the warnings that a slow machine causes. It is for measurements, which have
	// the machine to themselves.
	Strict bool
}

// Cluster is a set of nodes, none of which runs at first.
type Cluster struct {
	Nodes []*Node // by id - 1, with the spare ones at the end

	t        testing.TB
	options  Options
	local    *localcluster.Cluster
	warnings []*regexp.Regexp // on messages
	lines    []*regexp.Regexp
	ended    bool
}

// New prepares a cluster. At the end of the test its logs are checked and its processes ended.
func New(t testing.TB, options Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, options: options}
	c.Expect("set peer_secret", "no login is needed") // on addresses that are not those of this machine alone
	c.Expect(options.Warnings...)
	if !options.Strict {
		c.Expect(slowMachineWarnings...)
	}
	if options.Network != nil { // A broken link makes its ends unhealthy.
		c.Expect(NodeUnhealthy)
		options.Env = append([]string{"CHRONIK_PEER_SECRET=none"}, options.Env...) // Its hosts are not on loopback.
	}
	for _, line := range options.Lines {
		c.lines = append(c.lines, regexp.MustCompile(line))
	}
	local, err := localcluster.New(localcluster.Options{
		Binary: options.Binary, Dir: t.TempDir(), Nodes: options.Nodes, Spare: options.Spare, Env: options.Env,
		Prepare: c.add,
	})
	if err != nil {
		t.Fatal(err)
	}
	c.local = local
	t.Cleanup(local.Ports.Release)
	t.Cleanup(c.End)
	return c
}

// The ports of a node that has a network of its own. On loopback the nodes get free ones.
const kafkaPort, raftPort, httpPort = "9092", "9192", "10001"

func (c *Cluster) add(member *localcluster.Node) error {
	n := &Node{Node: member, cluster: c}
	n.OnLog = n.keep
	if c.options.Folders != nil {
		n.Data = filepath.Join(c.options.Folders[n.ID-1], "data")
	}
	if network := c.options.Network; network != nil {
		host := network.Address(n.ID)
		n.Kafka, n.Raft = net.JoinHostPort(host, kafkaPort), net.JoinHostPort(host, raftPort)
		n.HTTP = net.JoinHostPort(host, httpPort)
		n.StartCommand = func(command *exec.Cmd) error { return network.Start(n.ID, command) }
	}
	c.Nodes = append(c.Nodes, n)
	return nil
}

// Node returns the node of an id.
func (c *Cluster) Node(id int32) *Node { return c.Nodes[id-1] }

// Members returns the initial members of the cluster, without the spare nodes.
func (c *Cluster) Members() []*Node { return c.Nodes[:c.options.Nodes] }

// Running returns the nodes whose process is running and not frozen.
func (c *Cluster) Running() []*Node {
	var running []*Node
	for _, n := range c.Nodes {
		if n.Running() {
			running = append(running, n)
		}
	}
	return running
}

// StartAll starts the members together and returns when all of them serve.
func (c *Cluster) StartAll() {
	c.t.Helper()
	for _, n := range c.Members() {
		n.Launch()
	}
	for _, n := range c.Members() {
		n.AwaitReady()
	}
}

// Seeds returns the Kafka addresses of the initial members. Each client should bootstrap from only one of
// them.
func (c *Cluster) Seeds() []string { return c.local.Seeds() }

// Dial connects to a node, through Options.Network if that is set.
func (c *Cluster) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if c.options.Network != nil {
		return c.options.Network.Dial(ctx, network, address)
	}
	var dialer net.Dialer
	return dialer.DialContext(ctx, network, address)
}

// Client returns a client that bootstraps from n and has the options of Impatient.
func (c *Cluster) Client(n *Node, options ...kgo.Opt) *kgo.Client {
	c.t.Helper()
	client, err := kgo.NewClient(append(c.Impatient(n.Kafka), options...)...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	return client
}

// Impatient returns client options with fast metadata refreshes and retries; the defaults wait for seconds.
// The client also retries when a killed node closes a connection before the first response, which franz-go
// would otherwise treat as an authentication failure.
func (c *Cluster) Impatient(seed string) []kgo.Opt {
	d := &dialer{dial: c.Dial, alone: map[string]time.Time{}}
	return []kgo.Opt{
		kgo.SeedBrokers(seed), kgo.Dialer(d.Dial), kgo.MetadataMinAge(20 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }),
		kgo.AlwaysRetryEOF(),
	}
}

// End checks the logs and then kills all nodes, so warnings caused by the kills are ignored. It runs at the
// end of the test unless it was called earlier.
func (c *Cluster) End() {
	c.t.Helper()
	if c.ended {
		return
	}
	c.ended = true
	c.CheckLogs()
	if c.t.Failed() {
		c.keepLogs()
	}
	for _, n := range c.Nodes {
		if n.process != nil {
			n.process.Kill()
		}
	}
}
