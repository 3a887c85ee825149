package chroniktest

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

// node is one node of a Broker, running or not.
type node struct {
	*testcluster.Node
	of    *Broker
	disk  *disk
	raft  string // where the other nodes reach it
	bound string // where clients reach it, from its first start on

	registryURL string // It is set by the first start, if the node has a schema registry.
}

// Settings that suit tests: files are small, groups do not wait for more members before they begin, and
// neighbours on a busy machine are not taken for dead at once.
const (
	checkpointBytes = 16 << 20
	statePartitions = 4
	peerSilence     = 2 * time.Second
)

// addNode applies the plan to a node of the cluster.
func (b *Broker) addNode(member *testcluster.Node) {
	c := &member.Config
	n := &node{Node: member, of: b, disk: &disk{FS: member.Disk}, raft: member.Hostname + ":5001"}
	n.FS, n.Inject, n.Clock, n.Timeout = n.disk, n.disk.refuseIfFull, b.clock, startTime
	if b.plan.folder != "" {
		n.disk.FS, c.DataDir = vfs.OS(), b.plan.folder
		if b.plan.nodes > 1 {
			c.DataDir = filepath.Join(b.plan.folder, n.Hostname)
		}
	}
	if b.plan.tcp {
		c.Bind.Kafka = "127.0.0.1:0"
	}
	n.bound, c.Advertise.Kafka = c.Bind.Kafka, c.Bind.Kafka
	c.Storage.CheckpointBytes = checkpointBytes
	c.Groups.InitialRebalanceDelay, c.Groups.OffsetsPartitions = 0, statePartitions
	c.Transactions.StatePartitions = statePartitions
	c.Limits.PeerSilence = peerSilence
	if b.plan.registry {
		c.Registry.Bind = n.Hostname + ":8081"
		if b.plan.tcp {
			c.Registry.Bind = "localhost:0" // Unlike the Kafka address, so that Listen can tell the two apart.
		}
	}
	for _, change := range b.plan.configure {
		change(c)
	}
	level, err := zerolog.ParseLevel(c.LogLevel)
	if err != nil || c.LogLevel == "" {
		level = zerolog.InfoLevel
	}
	n.Log = zerolog.New(&n.Cluster.Log).Level(level).With().Timestamp().Int32("node", c.NodeID).Logger()
	b.nodes = append(b.nodes, n)
}

// start runs the node and returns when it serves.
func (n *node) start() error {
	n.Network = &nodeNetwork{
		Host: n.Host(), raft: n.raft, tcp: n.of.plan.tcp, clientConns: n.of.clientConns,
		registry: n.Config.Registry.Bind,
	}
	if err := n.Start(); err != nil {
		return errors.Join(err, n.Kill())
	}
	n.bound = n.Addr()
	if url := n.Running().RegistryURL(); url != n.registryURL {
		n.registryURL = url
		_, n.Config.Registry.Bind, _ = strings.Cut(url, "://")
	}
	if n.of.plan.tcp { // clients know the port
		n.Config.Bind.Kafka, n.Config.Advertise.Kafka = n.bound, n.bound
	}
	return nil
}

// failure returns the node's fatal error, or nil.
func (n *node) failure() error {
	if err := n.Failure(); err != nil {
		return fmt.Errorf("node %d has stopped by itself: %w", n.Config.NodeID, err)
	}
	return nil
}
