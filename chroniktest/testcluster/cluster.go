package testcluster

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Cluster is a set of nodes that share a network and a log.
type Cluster struct {
	Network *memnet.Network
	Nodes   []*Node
	Log     Log
}

// New returns a cluster of size nodes with ids from 1, and starts none of them. It calls each function of
// configure once for each node.
func New(size int, configure ...func(*Node)) *Cluster {
	c := &Cluster{Network: memnet.New()}
	for i := range size {
		node := c.Add(Settings(int32(i+1), size))
		for _, change := range configure {
			change(node)
		}
	}
	return c
}

// Start is like New, but returns once all nodes serve. When the test ends, the nodes that still run are
// killed, and the log is printed if the test has failed.
func Start(t testing.TB, size int, configure ...func(*Node)) *Cluster {
	t.Helper()
	c := New(size, configure...)
	t.Cleanup(func() {
		if err := Each(c.Nodes, (*Node).Kill); err != nil {
			t.Error(err)
		}
		c.Log.PrintIfFailed(t)
	})
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	return c
}

// Settings returns the settings of a node in a cluster of size nodes. A single node is standalone. Apart
// from the addresses, they differ from the defaults only in needing little disk space.
func Settings(id int32, size int) config.Config {
	c := config.Default()
	c.NodeID, c.DataDir = id, "data"
	c.Bind.Kafka, c.Bind.Metrics = peer(id).Kafka, config.Off
	c.Storage.WALFileBytes, c.Storage.ReserveBytes = 4<<20, 0
	if size > 1 {
		c.Peers, c.Bind.Raft, c.PeerSecret = Peers(size), peer(id).Raft, "all-nodes-are-in-one-process"
	}
	return c
}

// Peers returns the addresses of the nodes 1 to size.
func Peers(size int) (peers []config.Peer) {
	for i := range size {
		peers = append(peers, peer(int32(i+1)))
	}
	return peers
}

func peer(id int32) config.Peer {
	return config.Peer{ID: id, Kafka: hostname(id) + ":9092", Raft: hostname(id) + ":5001"}
}

func hostname(id int32) string { return fmt.Sprint("node-", id) }

// Add adds a node with an empty disk, and does not start it.
func (c *Cluster) Add(settings config.Config) *Node {
	n := &Node{Cluster: c, Hostname: hostname(settings.NodeID), Disk: vfs.NewMem(), Timeout: time.Minute}
	n.Config, n.Network = settings, n.Host()
	n.Log = zerolog.New(&c.Log).Level(zerolog.InfoLevel).With().Timestamp().
		Int32("node", settings.NodeID).Logger()
	c.Nodes = append(c.Nodes, n)
	return n
}

// Start starts all nodes, and returns once they serve.
func (c *Cluster) Start() error { return Each(c.Nodes, (*Node).Start) }

// Stop performs a controlled shutdown of all nodes that run.
func (c *Cluster) Stop() error { return Each(c.Nodes, (*Node).Stop) }

// StopAtEnd calls Stop when the test ends, and fails the test on an error. It returns c.
func (c *Cluster) StopAtEnd(t testing.TB) *Cluster {
	t.Cleanup(func() {
		if err := c.Stop(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// Each calls f for all nodes at the same time, because a node needs a quorum to start.
func Each[N any](nodes []N, f func(N) error) error {
	errs := make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		calls.Go(func() { errs[i] = f(node) })
	}
	calls.Wait()
	return errors.Join(errs...)
}
