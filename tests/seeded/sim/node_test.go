package sim

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"runtime"
	"strings"
	"time"
	"weak"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	kafka "github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// node is a simulated machine that runs one broker. It outlives the broker's crashes and restarts.
type node struct {
	world   *world
	id      int32
	disk    *disk
	skew    time.Duration // of its clock against the true time
	process *process      // nil while it is off
	starts  int
	file    []int32 // the nodes of its configuration
	rack    string

	policyFile policyFile // of its last start, with options.randomFiles

	lost     bool          // it is dead for good, but still registered
	keptOff  bool          // it returns late, and nobody starts it before
	imageLag time.Duration // how long each turn of the applier of the metadata log waits

	out             bool      // it does not belong to the cluster, or is off for good: nobody starts it
	touched         *touched  // what somebody has done to its directory; nil: nothing
	everTouched     bool      // somebody has tampered with its directory during this run
	doubtful        bool      // its copies do not count
	renewed         bool      // it has had a new disk
	unmountedDisk   *vfs.Mem  // its disk while that is not mounted
	unmountedDamage *touched  // what had been done to that
	backup          *vfs.Mem  // an older copy of its directory
	copied          time.Time // when that was made
}

// process is one run of a broker, from its start to its crash. After the crash its actors are no longer
// scheduled, its disk operations fail and its connections are cut.
type process struct {
	node     *node
	number   int
	system   *kit.System
	broker   kit.Address
	listener *listener
	extra    *listener // used only by a file withExtraListener
	observer *sharedlogtest.Observer
	injector *injector // nil without options.hangs
	sockets  []*socket
	began    time.Time
	version  uint64 // of the newest image that it has had
	serving  bool
	dead     bool
	parked   []func() // turns and timers deferred while the process is frozen
	frozen   bool
	failure  error     // why the node has given itself up
	stuck    time.Time // since when the node waits for others who cannot help it
}

// nodeAddress is where nodes take the links of others, and clientAddress where clients would connect.
func nodeAddress(id int32) string { return fmt.Sprintf("node-%d:5001", id) }

func clientAddress(id int32) string { return fmt.Sprintf("node-%d:9092", id) }

// settings returns the node's configuration. Files are small, so that segment rolls, checkpoints and snapshot
// transfers are frequent.
func (n *node) settings() config.Config {
	c := n.baseSettings()
	c.NodeID, c.DataDir, c.Rack = n.id, "/data", n.rack
	c.Reconciler.RepairAfter = cmp.Or(n.world.options.repairAfter, c.Reconciler.RepairAfter)
	c.Limits.PeerSilence = cmp.Or(n.world.options.peerSilence, c.Limits.PeerSilence)
	c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 1, 1
	c.Topics.AutoCreate = false
	c.Log.ProducerExpiration = 20 * 24 * time.Hour // clocks jump by hours
	c.Storage.ReserveBytes = 0
	if _, err := c.Complete(); err != nil {
		panic(fmt.Sprintf("BUG: got %v, want settings that fit together", err))
	}
	if n.world.options.largeFiles {
		return c
	}
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 64<<10, 128<<10
	c.Storage.SortAfter, c.Storage.SortRate = sharedlogtest.Settings(n.world.options.seed<<8 | uint64(n.id))
	c.Log.SegmentBytes, c.Log.SegmentTime = 1<<20, 20*time.Second
	if n.disk.sized != nil {
		c.DataDirs = n.disk.dataDirs()
	}
	if configure := n.world.options.configure; configure != nil {
		configure(&c)
	}
	return c
}

// baseSettings returns a configuration with the node's listeners and peers.
func (n *node) baseSettings() config.Config {
	if n.world.options.randomFiles {
		return n.policyFile.load(n.id, n.file)
	}
	c := config.Default()
	c.Bind.Kafka, c.Bind.Metrics, c.Bind.Raft = clientAddress(n.id), config.Off, nodeAddress(n.id)
	for _, id := range n.file {
		c.Peers = append(c.Peers, config.Peer{ID: id, Kafka: clientAddress(id), Raft: nodeAddress(id)})
	}
	if n.world.options.logins {
		c.Bind.Kafka = ""
		c.Listeners = []config.Listener{{
			Name: config.DefaultListener, Bind: clientAddress(n.id), SASL: []string{login.ScramSHA256},
		}}
	}
	return c
}

// start builds the broker. It serves some time later, or fails.
func (n *node) start() {
	w := n.world
	n.starts++
	l := &process{node: n, number: n.starts, began: w.scheduler.now, listener: newListener(clientAddress(n.id))}
	n.process, l.observer = l, sharedlogtest.NewObserver()
	l.extra = newListener(fmt.Sprint("node-", n.id, extraPort))
	n.maybeChangeFile()
	n.disk.begin(func() time.Time { return w.scheduler.now })
	w.log("node %d starts (%d)", n.id, n.starts)
	settings := n.settings()
	settings.PeerSecret = config.NoPeerSecret // The network is simulated.
	system := kit.SystemConfig{Logger: l.logger(), Clock: clock{l}, Dispatcher: l, Trace: l.trace}
	system.OnFailure = func(who kit.Address, reason any) { l.failed(fmt.Errorf("%s failed: %v", who, reason)) }
	if w.options.hangs {
		l.injector = newInjector(l)
		system.HangAfter, system.Faults = settings.Limits.HangTime, &l.injector.faults
		n.disk.onSync = func() { l.injector.syncing[l.injector.current] = true }
	}
	l.system = kit.NewSystem(system)
	options := broker.Options{
		Config: settings, Log: l.logger(), FS: n.disk.view(), Network: network{l}, Transport: &port{l},
		Metrics:  l.observer.Metrics,
		SlowSync: -time.Duration(w.options.seed / 4 % 2), // every other cluster writes on while syncs last
	}
	l.broker = l.system.Spawn("broker", broker.Spec(l.system, options, l.failed))
	l.broker.Tell(broker.Subscribe{Who: kit.AddressFor("sim", l.heard), Leaders: true})
}

// heard handles the broker's lifecycle and leadership events.
func (l *process) heard(message any) {
	if l.dead {
		return
	}
	switch m := message.(type) {
	case broker.Ready:
		l.serving = m.Err == nil
		l.node.world.scheduler.after(trustTime, l.trusted)
	case broker.Failed:
		l.failed(m.Err)
	case broker.Stopped:
		l.serving = false
	case broker.LeaderChanged:
		l.node.world.leaderHeard(l, m)
	}
}

// trustTime is how long a node must serve before earlier damage to its directory no longer excuses a failure.
const trustTime = 20 * time.Second

func (l *process) trusted() {
	if l.node.touched != nil && l.serving && !l.dead {
		l.node.forget()
	}
}

// failed handles a broker that shuts itself down, as it must after a disk failure. The node is restarted
// after a delay, as an operator or a service manager would do.
func (l *process) failed(err error) {
	if l.dead || l.failure != nil {
		return
	}
	w := l.node.world
	l.failure, l.serving = err, false
	w.log("node %d gives up: %v", l.node.id, err)
	w.checkFailure(l, err)
	w.scheduler.after(w.scheduler.between(0, 3*time.Second), func() {
		if !l.dead {
			l.node.crash("it has failed")
			if l.node.touched != nil && damage.Refused(err) {
				l.node.followAdvice()
			}
			if w.salvages != nil && damage.Refused(err) {
				w.salvages.salvage(l.node)
			}
			l.node.restart(w.scheduler.between(0, 3*time.Second))
		}
	})
}

// crash simulates power loss. Data that was not fsynced may be lost.
func (n *node) crash(why string) {
	l := n.process
	if l == nil {
		return
	}
	n.world.log("node %d crashes: %s", n.id, why)
	if n.world.site != nil {
		n.world.site.readLogs()
	}
	if n.world.salvages != nil {
		n.world.salvages.noteEnds(n)
	}
	l.dead, l.serving, l.parked = true, false, nil
	n.world.scheduler.alarms.Drop(l)
	n.process = nil
	n.disk.crash(n.world.scheduler.random)
	n.world.wire.cut(l)
	l.hangUp()
	n.world.sorter.Add(l.observer.Counts())
	n.world.crashes++
	n.world.dead = append(n.world.dead, weak.Make(l))
}

// restart starts the node after a time, unless it is on by then.
func (n *node) restart(after time.Duration) {
	n.world.scheduler.after(after, func() {
		if n.process == nil && !n.out && !n.keptOff {
			n.start()
		}
	})
}

// wipe crashes the node and replaces its disk with an empty one.
func (n *node) wipe() {
	n.crash("its disk is lost")
	n.world.log("node %d gets an empty disk", n.id)
	n.disk.empty()
}

// freeze pauses the process for d, like a paused virtual machine: no actor runs, but time advances.
func (l *process) freeze(d time.Duration) {
	if l.frozen {
		return
	}
	l.frozen = true
	l.node.world.log("node %d freezes for %v", l.node.id, d)
	l.node.world.scheduler.after(d, func() {
		l.frozen = false
		parked := l.parked
		l.parked = nil
		for _, run := range parked {
			l.node.world.scheduler.schedule(turn{l, run})
		}
		l.node.world.wire.heal()
	})
}

// Schedule implements kit.Dispatcher.
func (l *process) Schedule(who kit.Address, run func()) {
	if l.dead {
		return
	}
	w := l.node.world
	if l.injector != nil { // The injector delays a turn after it has begun, so that the watchdog sees it.
		w.scheduler.schedule(turn{l, func() { l.injector.run(who, run) }})
		return
	}
	if l.node.imageLag > 0 && strings.Contains(who.ID(), "/group-"+metadataName+"/applier") {
		w.scheduler.after(l.node.imageLag, func() { w.scheduler.schedule(turn{l, run}) })
		return
	}
	if l.node.disk.slow > 0 && strings.Contains(who.ID(), "/storage/wal") {
		w.scheduler.after(w.scheduler.about(l.node.disk.slow), func() { w.scheduler.schedule(turn{l, run}) })
		return
	}
	w.scheduler.schedule(turn{l, run})
}

// turn runs one step of an actor. The step is dropped after a crash, and deferred while the process is
// frozen.
func (l *process) turn(run func()) {
	switch {
	case l.dead:
	case l.frozen:
		l.parked = append(l.parked, run)
	default:
		run()
		l.node.disk.maybeCrash(l.node)
	}
}

// Throughput implements kit.Dispatcher.
func (l *process) Throughput() int { return 1 }

// trace sees each message right before it is handled.
func (l *process) trace(who kit.Address, message any) {
	w := l.node.world
	if w.options.digest {
		w.scheduler.note(l.node.id, who, message)
	}
	switch message.(type) {
	case kafka.Open:
		if who.Name() == "listener-extra" {
			l.extra.accepts = true
		} else {
			l.listener.accepts = true
		}
	case injectedPanic:
		panic("an injected fault")
	}
	l.observer.Trace(who, message)
	w.watch(l, who, message)
	if l.injector != nil {
		l.injector.intercept(who, message)
	}
}

// clock is the clock of one process. It may be skewed, and may jump.
type clock struct{ process *process }

// Now implements kit.Clock.
func (c clock) Now() time.Time { return c.process.node.world.scheduler.now.Add(c.process.node.skew) }

// AfterFunc implements kit.Clock. A crash drops the timers of the process, which would otherwise keep it in
// memory. The timers of a frozen process wait, since the watchdog and the health monitor work in theirs.
func (c clock) AfterFunc(d time.Duration, f func()) kit.Timer {
	if c.process.dead {
		return timer{}
	}
	c.process.node.world.timers++
	s := c.process.node.world.scheduler
	return timer{&s.alarms, s.alarms.Set(s.now.Add(max(d, 0)), c.process, func() { c.process.turn(f) })}
}

// hangUp closes the listeners and all client sockets, and ends the turns that hang.
func (l *process) hangUp() {
	l.injector.release()
	l.listener.end()
	l.extra.end()
	for _, s := range l.sockets {
		s.cut()
	}
	l.sockets = nil
}

// network provides the Kafka listener for the clients that use sockets. The other clients send actor
// messages.
type network struct{ process *process }

// Listen implements broker.Network.
func (n network) Listen(_ context.Context, _, address string) (net.Listener, error) {
	if address == n.process.extra.address {
		return n.process.extra, nil
	}
	if n.process.listener.done && n.process.injector.hasStruck() { // The actor has been restarted.
		n.process.listener = newListener(address)
	}
	return n.process.listener, nil
}

// DialContext implements broker.Network.
func (n network) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, fmt.Errorf("BUG: got a node that dials, want one that uses its transport")
}

// listener accepts simulated sockets. Its accept loop is a goroutine, and the scheduler waits while that
// goroutine runs. The loop exits without sending a message, because the timing of that message would not be
// deterministic.
type listener struct {
	address  string
	accepts  bool // the loop runs
	incoming chan *socket
	taken    chan struct{} // the loop has handed over the last one
	busy     bool          // of the loop alone
	ended    chan struct{}
	done     bool
}

func newListener(address string) *listener {
	return &listener{
		address: address, incoming: make(chan *socket), taken: make(chan struct{}), ended: make(chan struct{}),
	}
}

func (l *listener) Accept() (net.Conn, error) {
	if l.busy {
		l.taken <- struct{}{}
	}
	select {
	case s := <-l.incoming:
		l.busy = true
		return s, nil
	case <-l.ended:
		runtime.Goexit()
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.end()
	return nil
}

func (l *listener) end() {
	if !l.done {
		l.done = true
		close(l.ended)
	}
}

func (l *listener) Addr() net.Addr { return address(l.address) }

// address is the HOST:PORT of a node.
type address string

func (address) Network() string { return "sim" }

func (a address) String() string { return string(a) }
