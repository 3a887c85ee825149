package chroniktest

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/vfs"
)

// node is one node of a Broker, running or not.
type node struct {
	*testcluster.Node
	of       *Broker
	disk     *disk
	raft     string // where the other nodes reach it
	bound    string // where clients reach it, from its first start on
	listener string // the name of its first Kafka listener
	started  bool   // The first start has succeeded.

	registryURL string // It is set by the first start, if the node has a schema registry.

	main    func(*Process) error    // is the application of Broker.Embed, or nil
	current atomic.Pointer[nodeRun] // is nil while the node is stopped
	harmed  atomic.Bool             // A fault has fired that may end the current run.
	cuts    []func()                // heal the links that Broker.Cut has cut; Broker.turn guards them
}

// nodeRun is one run of a node, from its launch to its kill.
type nodeRun struct {
	root   atomic.Pointer[kit.Address] // is nil until the root actor has started
	killed chan struct{}
	await  func() error // returns the result of the start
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
	n.FS, n.Clock, n.Timeout, n.RequestFaults = n.disk, b.clock, startTime, &b.requests
	n.Faults = &kit.Faults{OnStruck: b.onActorFault(n)}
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
	if b.chaos != nil {
		c.Groups.ConsumerSessionTime, c.Groups.ConsumerMinSession = chaosSession, chaosSession
		c.Groups.ConsumerHeartbeat, c.Groups.ConsumerMinHeartbeat = chaosHeartbeat, chaosHeartbeat
	}
	if b.plan.registry {
		c.Registry.Bind = n.Hostname + ":8081"
		if b.plan.tcp {
			c.Registry.Bind = "localhost:0" // Unlike the Kafka address, so that Listen can tell the two apart.
		}
	}
	for _, change := range b.plan.configure {
		change(c)
	}
	if listeners := c.KafkaListeners(); len(listeners) > 0 {
		n.listener = listeners[0].Name
	}
	level, err := zerolog.ParseLevel(c.LogLevel)
	if err != nil || c.LogLevel == "" {
		level = zerolog.InfoLevel
	}
	n.Log = zerolog.New(&n.Cluster.Log).Level(level).With().Timestamp().Int32("node", c.NodeID).Logger()
	b.nodes = append(b.nodes, n)
}

// launch starts a stopped node in the background.
func (n *node) launch() *nodeRun {
	run := &nodeRun{killed: make(chan struct{})}
	n.Network = &nodeNetwork{
		Host: n.Host(), raft: n.raft, tcp: n.of.plan.tcp, clientConns: n.of.clientConns,
		registry: n.Config.Registry.Bind,
	}
	n.Inject = func(op vfs.Op) error {
		n.delaySync(op, run.killed)
		return n.disk.refuseIfFull(op)
	}
	n.Trace = func(who kit.Address, message any) {
		if _, is := message.(kit.Started); is {
			n.onActorStarted(run, who)
		}
	}
	n.OnFailure = func(*broker.Running) {
		if n.harmed.Load() {
			n.of.spawn(func() { n.restartAfterExit(run, n.Failure()) })
		}
	}
	if n.main != nil {
		n.Embed = n.embedding(run)
	}
	n.harmed.Store(false)
	n.current.Store(run)
	run.await = n.Launch()
	return run
}

// onActorStarted takes the first actor of a run for the root. An embedded node has a new root after each
// restart by its host, and a new path too if the host spawns it again.
func (n *node) onActorStarted(run *nodeRun, who kit.Address) {
	if root := run.rootActor(); root.IsZero() ||
		who.Name() == root.Name() && !strings.HasPrefix(who.ID(), root.ID()+"/") {
		run.root.Store(&who)
	}
	n.of.faults.onActorStarted(n, who.ID())
	if n.of.chaos != nil && who.Name() == "producer" {
		n.of.chaos.noteActor(who.Name())
	}
}

// root returns the root actor, or the zero Address, which refuses all requests.
func (n *node) root() kit.Address {
	if run := n.current.Load(); run != nil {
		return run.rootActor()
	}
	return kit.Address{}
}

func (r *nodeRun) rootActor() kit.Address {
	if root := r.root.Load(); root != nil {
		return *root
	}
	return kit.Address{}
}

// start runs the node and returns when it serves.
func (n *node) start() error {
	if err := n.launch().await(); err != nil {
		return errors.Join(err, n.kill())
	}
	if n.started {
		return nil
	}
	n.started, n.bound = true, n.Addr()
	if n.registryURL = n.Running().RegistryURL(); n.registryURL != "" {
		_, n.Config.Registry.Bind, _ = strings.Cut(n.registryURL, "://")
	}
	if n.of.plan.tcp { // clients know the port
		n.Config.Bind.Kafka, n.Config.Advertise.Kafka = n.bound, n.bound
	}
	return nil
}

// kill crashes the node. Its hung actors and its slow fsyncs end, as the threads of a process do.
func (n *node) kill() error {
	if run := n.current.Swap(nil); run != nil {
		close(run.killed)
	}
	for _, status := range n.Faults.List() {
		if status.Fault.Do == kit.Stall && status.Strikes > 0 {
			n.Faults.Remove(status.ID)
		}
	}
	return n.Kill()
}

// restartPause is the time between the exit of a node or a program and its next start.
const restartPause = time.Second

// keepRunning launches a stopped node, and launches it again whenever its start fails, as it does without a
// quorum. The caller holds Broker.turn.
func (n *node) keepRunning() error {
	if n.current.Load() == nil {
		run := n.launch()
		n.of.spawn(func() {
			if err := run.await(); err != nil {
				n.restartAfterExit(run, err)
			}
		})
	}
	return nil
}

// restartAfterExit does what systemd does for a node that a fault has ended.
func (n *node) restartAfterExit(run *nodeRun, cause error) {
	b := n.of
	if n.current.Load() != run {
		return
	}
	b.timeline.Add("node %d has exited, and is started again: %v", n.Config.NodeID, cause)
	if backoff.Sleep(b.alive, restartPause) != nil {
		return
	}
	err := b.tryChange(func() error {
		if n.current.Load() != run { // The test has killed or restarted the node meanwhile.
			return nil
		}
		return errors.Join(n.kill(), n.keepRunning())
	})
	if !errors.Is(err, errEnded) {
		b.report(err)
	}
}

// failure returns the node's fatal error, unless a fault has caused it.
func (n *node) failure() error {
	if err := n.Failure(); err != nil && !n.harmed.Load() {
		return fmt.Errorf("node %d has stopped by itself: %w", n.Config.NodeID, err)
	}
	return nil
}
