package kit

import (
	"fmt"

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
}

// Asking is implemented by requests that a host actor can send to an embedded tree with protoactor's Request.
// AnswerTo receives the sender's Address, and returns the request with that as its reply address unless it
// already has one.
type Asking interface{ AnswerTo(Address) any }

// Props returns protoactor Props for the tree. The host may spawn them any number of times, under any of its
// actors. Each spawn creates a proxy actor that forwards its messages to the root, stops when the root has
// stopped and fails when the root fails. A restarted proxy builds a new tree once the old one has terminated.
//
//	host's supervisor
//	└─ name chosen by the host   the proxy: a plain protoactor actor that owns a System
//	   └─ Name                   the root of the tree of kit actors
func (e Embedding) Props() *HostProps {
	return actor.PropsFromProducer(func() actor.Actor { return &hostProxy{embedding: e} })
}

// AddressOf returns the Address of an actor of a host application.
func AddressOf(host *HostSystem, pid *HostPID) Address {
	return Address{hosted{host: host, address: pid.Address, id: pid.Id}}
}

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
	root      Address
	reason    any  // why the root has failed
	closing   bool // the host is stopping or restarting the proxy
}

// ended says that the tree cannot go on.
type ended struct{ err error }

// Receive implements the library's Actor.
func (d *hostProxy) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		d.open(c)
	case *actor.Stopping, *actor.Restarting:
		d.close()
	case *actor.Terminated:
		d.onTerminated(c, m)
	case ended:
		panic(m.err)
	case *actor.Stopped, *actor.PoisonPill, actor.SystemMessage:
	default:
		d.pass(c, m)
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
	d.system, d.root = s, Address{one}
	one.mailbox.begin()
}

// close ends the workers as soon as they are free. The remaining turns, such as those for stopping the tree,
// run on goroutines that live for one turn.
func (d *hostProxy) close() {
	d.closing = true
	if d.system == nil {
		return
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
		panic(fmt.Errorf("%s failed: %v", m.Who.Id, d.reason))
	default:
		c.Stop(c.Self())
	}
}

// pass hands a message of the host to the root.
func (d *hostProxy) pass(c actor.Context, message any) {
	if m, ok := message.(Asking); ok {
		if sender := c.Sender(); sender != nil {
			message = m.AnswerTo(Address{hosted{c.ActorSystem(), c.Self(), sender.Address, sender.Id}})
		}
	}
	d.root.Tell(message)
}
