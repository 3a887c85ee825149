package kit

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// Aliases of the protoactor-go types that kit exchanges with a host application.
type (
	// HostProps are the Props with which a host application spawns an embedded tree.
	HostProps = actor.Props
	// HostSystem is the host's own actor system.
	HostSystem = actor.ActorSystem
	// HostPID names an actor of the host.
	HostPID = actor.PID
)

// Embedding describes a tree of kit actors that runs below an actor of a host application.
type Embedding struct {
	// Name is the name of the tree's root actor.
	Name string
	// Live is called for each incarnation of the tree. It returns the configuration of the tree's System and
	// a function that returns the Spec of the root. Calling fail makes the proxy actor fail with that error,
	// which the host's supervisor then handles.
	Live func(fail func(error)) (SystemConfig, func(*System) Spec)
	// Drain, if not nil, is called when the host stops or restarts the proxy actor. If it returns a message,
	// the proxy sends that to the root, and waits up to DrainTimeout for the root to stop by itself.
	Drain        func(restarting bool) any
	DrainTimeout time.Duration
	// Direct, if not nil, selects messages that bypass the proxy's mailbox. That is faster, and they still
	// reach the root while the proxy waits for it to drain. They may overtake other messages.
	Direct func(message any) bool
}

// Asking is implemented by requests that a host actor can send to an embedded tree with protoactor's Request.
// AnswerTo receives the sender's Address, and returns the request with that as its reply address unless it
// already has one.
type Asking interface{ AnswerTo(Address) any }

// Props returns protoactor Props for the tree. The host may spawn them any number of times, under any of its
// actors. Each spawn creates a proxy actor that forwards its messages to the root, stops when the root has
// stopped and fails when the root fails. It logs the cause of each failure to the host's logger.
// A restarted proxy builds a new tree once the old one has terminated.
//
//	host's supervisor
//	└─ name chosen by the host   the proxy: a plain protoactor actor that owns a System
//	   └─ Name                   the root of the tree of kit actors
func (e Embedding) Props() *HostProps {
	props := actor.PropsFromProducer(func() actor.Actor { return &hostProxy{embedding: e} })
	if e.Direct == nil {
		return props
	}
	return props.Configure(actor.WithMailbox(func() actor.Mailbox {
		return &proxyMailbox{Mailbox: actor.Unbounded()(), isDirect: e.Direct}
	}))
}

// AddressOf returns the Address of an actor of a host application.
func AddressOf(host *HostSystem, pid *HostPID) Address {
	return Address{hosted{host: host, address: pid.Address, id: pid.Id}}
}

// Host returns the protoactor system in which the actors of s run.
func (s *System) Host() *HostSystem { return s.actors }

// hosted is a recipient in the host's actor system. It is a value, so that two for the same actor compare
// equal.
type hosted struct {
	host        *actor.ActorSystem
	from        *actor.PID // the actor that the receiver may respond to, or nil
	address, id string
}

func (h hosted) deliver(message any) bool {
	to := actor.NewPID(h.address, h.id)
	if h.from == nil {
		h.host.Root.Send(to, message)
	} else {
		h.host.Root.RequestWithCustomSender(to, message, h.from)
	}
	return true
}

func (h hosted) path() string { return h.id }

// hostProxy is the protoactor actor that the host spawns. It supervises the root of the embedded tree.
type hostProxy struct {
	embedding Embedding
	system    *System
	route
	reason  any  // why the root has failed
	closing bool // the host is stopping or restarting the proxy
}

// ended says that the tree cannot go on.
type ended struct{ err error }

// Receive implements the library's Actor.
func (d *hostProxy) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		d.open(c)
	case *actor.Stopping:
		d.close(false)
	case *actor.Restarting:
		d.close(true)
	case *actor.Terminated:
		d.onTerminated(c, m)
	case ended:
		failProxy(c, m.err)
	case *actor.Stopped, *actor.PoisonPill, actor.SystemMessage, setRoute:
	default:
		d.forward(m, c.Sender())
	}
}

func (d *hostProxy) open(c actor.Context) {
	host, self := c.ActorSystem(), c.Self()
	config, root := d.embedding.Live(func(err error) { host.Root.Send(self, ended{err}) })
	s := Attach(host, config)
	one := newCell(s, nil, d.embedding.Name, root(s))
	s.topLevel.spawner = newSpawner()
	s.topLevel.spawn(one, func(props *actor.Props) (*actor.PID, error) {
		return c.SpawnNamed(props, d.embedding.Name)
	})
	d.system, d.route = s, route{host: host, proxy: self, root: Address{one}}
	one.mailbox.begin()
	d.setRoute(&d.route)
}

// close ends the workers as soon as they are free. The remaining turns, such as those for stopping the tree,
// run on goroutines that live for one turn.
func (d *hostProxy) close(restarting bool) {
	d.closing = true
	if d.system == nil {
		return
	}
	if restarting {
		d.setRoute(nil)
	} else {
		d.setRoute(&d.route) // a stop can interrupt a restart, whose waiting messages need a response
	}
	if d.embedding.Drain != nil {
		d.drain(d.embedding.Drain(restarting))
	}
	d.system.closing.Store(true)
	if own, ok := d.system.dispatcher.(*workers); ok {
		own.finish()
	}
}

// HandleFailure implements the library's SupervisorStrategy for the root alone.
func (d *hostProxy) HandleFailure(_ *actor.ActorSystem, _ actor.Supervisor, who *actor.PID,
	_ *actor.RestartStatistics, reason, _ any,
) {
	if root := d.root.cell(); root != nil && root.pid == who { // which may have stopped by now
		d.reason = reason
	}
}

// onTerminated stops or fails the proxy when its root has terminated.
func (d *hostProxy) onTerminated(c actor.Context, m *actor.Terminated) {
	root := d.root.cell()
	switch {
	case d.closing || root == nil || m.Who.Id != root.pid.Id:
	case d.reason != nil:
		failProxy(c, fmt.Errorf("%s failed: %v", m.Who.Id, d.reason))
	default:
		c.Stop(c.Self())
	}
}

// failProxy makes a proxy actor fail. Protoactor logs a failure only at info level, and its supervisors give
// up without a word, so the proxy logs the cause itself.
func failProxy(c actor.Context, err error) {
	c.Logger().Error("embedded actor has failed; its supervisor decides whether it restarts",
		"actor", c.Self().Id, "error", err)
	panic(err)
}

// drain blocks, because protoactor stops the children of an actor as soon as it has handled Stopping.
func (d *hostProxy) drain(message any) {
	if message == nil || !d.root.tell(message) {
		return
	}
	timeout := time.NewTimer(d.embedding.DrainTimeout)
	defer timeout.Stop()
	select {
	case <-d.root.Done():
	case <-timeout.C:
	}
}

func (d *hostProxy) setRoute(to *route) { d.host.Root.Send(d.proxy, setRoute{to}) }
