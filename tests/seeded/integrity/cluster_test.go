package integrity

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	apiKey     = "the-key-of-these-tests"
	mountPoint = "/bucket"
	// patience bounds each wait, in virtual time.
	patience      = time.Minute
	scrubInterval = 2 * time.Second
)

// cluster is a set of nodes, with a model of what they have acknowledged. Its methods end the test when
// they fail, unless they return an error.
type cluster struct {
	t      *testing.T
	random *rand.Rand
	nodes  []*node
	bucket *vfs.Mem
	model  model
	// losesRemoteEpochs says that a salvage rebuilds the table of remote segments, whose records get epoch 0.
	losesRemoteEpochs bool
	// rebuilt are the damaged batches. A salvage rebuilds a marker among them, without its coordinator epoch.
	rebuilt []stored
}

type node struct {
	*testcluster.Node
	id      int32
	disk    *damage.Disk
	metrics *prometheus.Registry // of the current process
	conn    net.Conn
	enabled bool  // The service manager keeps the node running.
	exit    error // why its last process has ended or has not started
}

// newCluster returns stopped nodes with empty disks.
func newCluster(t *testing.T, l layout) *cluster {
	c := &cluster{
		t: t, bucket: vfs.NewMem(), model: model{},
		random: rand.New(rand.NewPCG(*seed, uint64(crc32.ChecksumIEEE([]byte(t.Name()))))),
	}
	members := testcluster.New(l.size, configure)
	for _, member := range members.Nodes {
		if l.sharded {
			member.Config.DataDirs, member.Config.Storage.Shards = furtherDisk, 2
		}
		disk := &damage.Disk{Mem: member.Disk}
		c.nodes = append(c.nodes, &node{Node: member, id: member.Config.NodeID, disk: disk})
	}
	t.Cleanup(func() {
		defer members.Log.PrintIfFailed(t)
		c.kill(c.nodes...)
	})
	return c
}

func configure(n *testcluster.Node) {
	if !*showLogs {
		n.Log = zerolog.Nop()
	}
	s := &n.Config
	s.Bind.Metrics, s.Admin.APIKey, s.Admin.Console = n.Hostname+":10001", apiKey, false
	s.Groups.OffsetsPartitions, s.Transactions.StatePartitions, s.Topics.AutoCreate = 1, 1, false
	s.Storage.WALFileBytes, s.Storage.CheckpointBytes = 1<<20, 4<<20
	s.Log.IndexIntervalBytes, s.Log.CompactionMemory = 512, 1<<20
	s.DataDir, s.Remote.URL, s.Remote.BackupInterval = "/data", mountPoint, config.Unlimited
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// tryStart starts a node once.
func (c *cluster) tryStart(n *node) error {
	n.disconnect()
	n.metrics = prometheus.NewRegistry()
	n.Metrics, n.FS, n.enabled = n.metrics, vfs.Mount(n.disk, mountPoint, c.bucket), true
	err := n.Start()
	n.exit = cmp.Or(err, n.exit)
	return err
}

// start hands nodes to the service manager, and waits until they serve.
func (c *cluster) start(nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		n.enabled = true
	}
	c.await("a node does not start", func() error { return nil })
}

// supervise is the service manager, which starts the nodes that have exited.
func (c *cluster) supervise() error {
	return testcluster.Each(c.nodes, func(n *node) error {
		if !n.enabled || n.Running() != nil && n.Failure() == nil {
			return nil
		}
		n.exit = cmp.Or(n.Failure(), n.exit)
		_ = n.Stop() // A node that has failed need not stop cleanly.
		return c.tryStart(n)
	})
}

// stop shuts nodes down. Damage may make that fail, and the next start has to cope with it.
func (c *cluster) stop(nodes ...*node) {
	if err := testcluster.Each(nodes, func(n *node) error { n.enabled = false; return n.Stop() }); err != nil {
		c.t.Log(err)
	}
}

func (c *cluster) kill(nodes ...*node) {
	c.must(testcluster.Each(nodes, func(n *node) error { n.enabled = false; return n.Kill() }))
}

// await repeats check under the service manager until it succeeds. Otherwise the test fails with complaint.
func (c *cluster) await(complaint string, check func() error) {
	c.t.Helper()
	err := retry(func() error {
		if err := c.supervise(); err != nil {
			return err
		}
		return check()
	})
	if err == nil {
		return
	}
	for _, n := range c.nodes {
		if n.exit != nil && !errors.Is(err, n.exit) {
			c.t.Logf("node %d has exited before: %.300v", n.id, n.exit)
		}
	}
	c.t.Fatalf("%s: %.500v", complaint, err)
}

func retry(attempt func() error) error {
	end := time.Now().Add(patience)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		if err := attempt(); err == nil || time.Now().After(end) {
			return err
		}
		time.Sleep(pause)
	}
}

// call sends a request to the admin API.
func (n *node) call(method, route, body string, result any) error {
	request, err := http.NewRequest(method, "http://"+n.Config.Bind.Metrics+route, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set(admin.APIKeyHeader, apiKey)
	request.Header.Set("Content-Type", "application/json")
	client := n.Cluster.HTTPClient()
	client.Timeout = patience
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s of node %d: %s", route, n.id, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (n *node) status() (status admin.Status, err error) {
	err = n.call(http.MethodGet, "/admin/status", "", &status)
	return status, err
}

// checkHealth returns the first problem that any node reports.
func (c *cluster) checkHealth() error {
	for _, n := range c.nodes {
		if status, err := n.status(); err != nil {
			return err
		} else if !status.Healthy() {
			return errors.New(status.Problems[0])
		}
	}
	return nil
}

func (n *node) scrubPasses() float64 {
	families, _ := n.metrics.Gather() // The other metrics are returned even if one of them fails.
	for _, family := range families {
		if family.GetName() == "chronik_scrub_passes_total" {
			return family.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return 0
}

// scrubCheck returns a check that succeeds once the node has read all of its data after this call. That
// takes the end of two passes, because the first may be under way.
func (n *node) scrubCheck() func() error {
	process, before := n.metrics, n.scrubPasses()
	return func() error {
		time.Sleep(scrubInterval)
		if n.metrics != process {
			before = 0
		}
		if passes := n.scrubPasses() - before; passes < 2 {
			return fmt.Errorf("node %d has completed %v passes", n.id, passes)
		}
		return nil
	}
}

// seal checkpoints all logs, and makes the newest WAL file of each node a kept one.
func (c *cluster) seal() {
	c.t.Helper()
	time.Sleep(300 * time.Millisecond) // The followers apply the last batch.
	for _, n := range c.nodes {
		c.must(sharedlogtest.Seal(c.t.Context(), n.Running()))
	}
}
