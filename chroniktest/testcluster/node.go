package testcluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Node is a machine that outlives the restarts of its broker. One goroutine at a time may change its fields,
// start it or stop it. Any goroutine may call Running and Failure.
type Node struct {
	broker.Options
	Cluster  *Cluster
	Hostname string

	Disk      *vfs.Mem              // holds the files, unless Options.FS is set
	Inject    func(vfs.Op) error    // is an optional injector of disk faults, as for vfs.NewFaulty
	Timeout   time.Duration         // bounds Start, Stop and Request; the default is a minute
	OnFailure func(*broker.Running) // is called, if set, when the node reports a fatal error
	Embed     Embedding             // runs the node, if set; Running is nil then

	process atomic.Pointer[process] // nil before the first start, and after Stop or Kill
}

// Embedding runs a node inside an application, in the place of broker.Start. It calls started once, when the
// node serves or cannot start. It returns when ctx has ended and the node has stopped.
type Embedding func(ctx context.Context, options broker.Options, started func(error))

// process is one run of a node.
type process struct {
	cancel  context.CancelFunc // ends run
	network TrackedNetwork
	killed  atomic.Bool

	started  chan struct{} // closed when running or startErr is set
	running  atomic.Pointer[broker.Running]
	startErr error
	failed   chan struct{} // closed when failure is set
	failure  atomic.Pointer[error]
	done     chan struct{} // closed when run has returned
}

// Host returns the node's machine on the network in memory, which can be cut off.
func (n *Node) Host() *memnet.Host { return n.Cluster.Network.Host(n.Hostname) }

// UseLoopback makes the node use TCP, with a free port of 127.0.0.1 for Kafka clients. The broker gets the
// sockets of the operating system without a wrapper, so Kill leaves it to the actors to close them.
func (n *Node) UseLoopback() { n.Network, n.Config.Bind.Kafka = nil, "127.0.0.1:0" }

// UseDirectory keeps the node's data in a real directory. The broker gets the files of the operating system
// without a wrapper, so Inject and Kill do not affect them. For that, set Options.FS to vfs.OS() as well.
func (n *Node) UseDirectory(path string) { n.Disk, n.Config.DataDir = nil, path }

// Start starts the node, and returns once it serves.
func (n *Node) Start() error {
	if n.Running() != nil {
		return fmt.Errorf("node %d runs already", n.Config.NodeID)
	}
	n.Launch()
	return n.Await()
}

// Launch starts a stopped node in the background. Stop and Kill interrupt a start that is under way.
// Any goroutine may call await, which returns the result of this start.
func (n *Node) Launch() (await func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{
		cancel: cancel, started: make(chan struct{}), failed: make(chan struct{}), done: make(chan struct{}),
	}
	n.process.Store(p)
	if n.Embed != nil {
		go p.runEmbedded(ctx, n.optionsFor(p), n.Embed)
	} else {
		go p.run(ctx, n.optionsFor(p), n.Timeout, n.OnFailure)
	}
	return p.await
}

// Await returns the result of the node's start. It launches a stopped node first.
func (n *Node) Await() error {
	if n.process.Load() == nil {
		n.Launch()
	}
	return n.process.Load().await()
}

func (p *process) await() error {
	<-p.started
	return p.startErr
}

// errKilled fails every file operation of a killed node.
var errKilled = errors.New("the process was killed")

// optionsFor returns options whose log, disk and network Kill can take away from the process.
func (n *Node) optionsFor(p *process) broker.Options {
	options, inject := n.Options, n.Inject
	options.Log = n.Log.Hook(zerolog.HookFunc(func(event *zerolog.Event, _ zerolog.Level, _ string) {
		if p.killed.Load() {
			event.Discard()
		}
	}))
	if n.Network != nil {
		p.network.Network, options.Network = n.Network, &p.network
		if !options.Config.HasPeerChoice() { // The node cannot see that the wrapped network is in memory.
			options.Config.PeerSecret = config.NoPeerSecret
		}
	}
	if n.FS == nil && n.Disk != nil {
		options.FS = n.Disk
	}
	if options.FS != nil {
		options.FS = vfs.NewFaulty(options.FS, func(op vfs.Op) error {
			if p.killed.Load() {
				return errKilled
			}
			if inject != nil {
				return inject(op)
			}
			return nil
		})
	}
	return options
}

// run starts the broker, and then waits for its fatal error until ctx ends.
func (p *process) run(
	ctx context.Context, options broker.Options, timeout time.Duration, onFailure func(*broker.Running),
) {
	defer close(p.done)
	starting, cancel := context.WithTimeout(ctx, timeout)
	running, err := broker.Start(starting, options)
	cancel()
	if err != nil {
		p.startErr = fmt.Errorf("start node %d: %w", options.Config.NodeID, err)
		close(p.started)
		return
	}
	p.running.Store(running)
	close(p.started)
	select {
	case err := <-running.Done():
		p.failure.Store(&err)
		close(p.failed)
		if onFailure != nil {
			onFailure(running)
		}
	case <-ctx.Done():
	}
}

func (p *process) runEmbedded(ctx context.Context, options broker.Options, embed Embedding) {
	defer close(p.done)
	embed(ctx, options, func(err error) {
		if err != nil {
			p.startErr = fmt.Errorf("start node %d: %w", options.Config.NodeID, err)
		}
		close(p.started)
	})
}

// Running returns the broker, or nil if the node is stopped or still starting.
func (n *Node) Running() *broker.Running {
	if p := n.process.Load(); p != nil {
		return p.running.Load()
	}
	return nil
}

// Failed returns a channel that is closed when the started node reports a fatal error. Use it in the place
// of broker.Running.Done, whose error the node consumes.
func (n *Node) Failed() <-chan struct{} { return n.process.Load().failed }

// Failure returns the node's fatal error. It is nil if there is none, and after Stop or Kill.
func (n *Node) Failure() error {
	if p := n.process.Load(); p != nil && p.failure.Load() != nil {
		return *p.failure.Load()
	}
	return nil
}

// Stop performs a controlled shutdown. It does nothing if the node is stopped.
func (n *Node) Stop() error { return n.StopWithin(n.Timeout) }

// StopWithin is like Stop with another timeout. With a negative one, the actors stop at once.
func (n *Node) StopWithin(timeout time.Duration) error {
	return n.end(func(running *broker.Running) error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		return running.Stop(ctx)
	})
}

// KillTimeout bounds how long the goroutines of a killed node take to end, on a busy machine.
const KillTimeout = 20 * time.Second

// Kill crashes the node as kill -9 does. It first takes away the node's log, disk and network, and only then
// stops its actors. It does nothing if the node is stopped.
func (n *Node) Kill() error {
	if p := n.process.Load(); p != nil {
		p.killed.Store(true)
		p.network.CloseAll()
	}
	return n.end(func(running *broker.Running) error {
		gone := make(chan struct{})
		go func() {
			defer close(gone)
			running.System().Shutdown()
		}()
		select {
		case <-gone:
			return nil
		case <-time.After(KillTimeout):
			return errors.New("a part of it hangs")
		}
	})
}

// end marks the node as stopped, and calls stop if its start has succeeded.
func (n *Node) end(stop func(*broker.Running) error) error {
	p := n.process.Swap(nil)
	if p == nil {
		return nil
	}
	p.cancel()
	<-p.done
	if running := p.running.Load(); running != nil {
		if err := stop(running); err != nil {
			return fmt.Errorf("stop node %d: %w", n.Config.NodeID, err)
		}
	}
	return nil
}
