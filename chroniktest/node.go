package chroniktest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// node is one node of a Broker, running or not.
type node struct {
	of       *Broker
	settings config.Config
	host     *memnet.Host
	disk     *disk
	process  *process // nil while it does not run
	bound    string   // where clients reach it, from its first start on

	registryURL string // It is set by the first start, if the node has a schema registry.
}

// process is one run of a node, from a start to a kill.
type process struct {
	running     *broker.Running
	nodeNetwork *nodeNetwork
	log         *logWriter
	end         func() // revokes its access to the disk
}

// Settings that suit tests: files are small, groups do not wait for more members before they begin, and
// neighbours on a busy machine are not taken for dead at once.
const (
	walFileBytes    = 4 << 20
	checkpointBytes = 16 << 20
	statePartitions = 4
	peerSilence     = 2 * time.Second
)

func hostOf(number int32) string { return "node-" + strconv.Itoa(int(number)) }

func raftAddress(number int32) string { return hostOf(number) + ":5001" }

func (b *Broker) newNode(number int32) *node {
	one := &node{
		of: b, host: b.network.Host(hostOf(number)), disk: &disk{FS: vfs.NewMem()}, bound: hostOf(number) + ":9092",
	}
	c := config.Default()
	c.NodeID, c.DataDir = number, "data"
	if b.plan.folder != "" {
		one.disk.FS, c.DataDir = vfs.OS(), b.plan.folder
		if b.plan.nodes > 1 {
			c.DataDir = filepath.Join(b.plan.folder, hostOf(number))
		}
	}
	if b.plan.tcp {
		one.bound = "127.0.0.1:0"
	}
	c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics = one.bound, one.bound, config.Off
	if b.plan.nodes > 1 {
		c.Bind.Raft, c.PeerSecret = raftAddress(number), "all-nodes-are-in-one-process"
		for i := range b.plan.nodes {
			peer := int32(i + 1)
			c.Peers = append(c.Peers, config.Peer{ID: peer, Kafka: hostOf(peer) + ":9092", Raft: raftAddress(peer)})
		}
	}
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes, c.Storage.ReserveBytes = walFileBytes, checkpointBytes, 0
	c.Groups.InitialRebalanceDelay, c.Groups.OffsetsPartitions = 0, statePartitions
	c.Transactions.StatePartitions = statePartitions
	c.Limits.PeerSilence = peerSilence
	if b.plan.registry {
		c.Registry.Bind = hostOf(number) + ":8081"
		if b.plan.tcp {
			c.Registry.Bind = "localhost:0" // Unlike the Kafka address, so that Listen can tell the two apart.
		}
	}
	for _, change := range b.plan.configure {
		change(&c)
	}
	one.settings = c
	return one
}

func (n *node) address() string { return n.bound }

// start runs the node and returns when it serves.
func (n *node) start(ctx context.Context) error {
	number := n.settings.NodeID
	if n.process != nil {
		return fmt.Errorf("node %d runs already", number)
	}
	p := &process{log: &logWriter{logBuffer: n.of.log}, nodeNetwork: &nodeNetwork{
		host: n.host, raft: raftAddress(number), tcp: n.of.plan.tcp, clientConns: n.of.clientConns,
		registry: n.settings.Registry.Bind, open: make(map[closer]struct{}),
	}}
	options := broker.Options{
		Config: n.settings, Log: p.log.logger(number, n.settings.LogLevel), Clock: n.of.clock,
		Network: p.nodeNetwork,
	}
	options.FS, p.end = n.disk.lease()
	var err error
	if p.running, err = broker.Start(ctx, options); err != nil {
		p.end()
		p.nodeNetwork.end()
		return fmt.Errorf("start node %d: %w", number, err)
	}
	n.process, n.bound = p, p.running.Addr()
	if url := p.running.RegistryURL(); url != n.registryURL {
		n.registryURL = url
		_, n.settings.Registry.Bind, _ = strings.Cut(url, "://")
	}
	if n.of.plan.tcp { // clients know the port
		n.settings.Bind.Kafka, n.settings.Advertise.Kafka = n.bound, n.bound
	}
	return nil
}

// endTime bounds how long the goroutines of a killed node take to end, on a busy machine.
const endTime = 20 * time.Second

var errHangs = errors.New("a part of it hangs")

// kill crashes the node as kill -9 does. It first takes away the node's log, disk and network, and only then
// stops its actors.
func (n *node) kill() error {
	p := n.process
	if p == nil {
		return nil
	}
	n.process = nil
	p.log.ended.Store(true)
	p.end()
	p.nodeNetwork.end()
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		p.running.System().Shutdown()
	}()
	late := time.NewTimer(endTime)
	defer late.Stop()
	select {
	case <-gone:
		return nil
	case <-late.C:
		return fmt.Errorf("stop node %d: %w", n.settings.NodeID, errHangs)
	}
}

// failure returns the node's fatal error, or nil.
func (n *node) failure() error {
	if n.process == nil {
		return nil
	}
	select {
	case err := <-n.process.running.Done():
		return fmt.Errorf("node %d has stopped by itself: %w", n.settings.NodeID, err)
	default:
		return nil
	}
}
