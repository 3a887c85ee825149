package tunnel

import (
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configures the tunnel actor.
type Options struct {
	NodeID         int32
	Paused         bool // Only the console is served until listener.Open arrives.
	MaxConnections int
	Shared         *conn.Shared
	Log            zerolog.Logger
}

// Actor serves the Kafka connections that come through no listener. See the package comment for its card.
type Actor struct {
	options  Options
	spawned  uint64
	sockets  map[kit.Address]net.Conn // by the child that serves it
	holdings holdings.Set
	relayed  map[end]*relayServer
	drain    *listener.Drain // Its ReplyTo is zero once it is answered.
}

var (
	errStarting = errors.New("the node is starting")
	errStopping = errors.New("the node is stopping")
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, sockets: map[kit.Address]net.Conn{}, relayed: map[end]*relayServer{}}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.holdings.Close)
	case kit.ChildFailed:
		a.onChildFailed(m)
	case listener.Open:
		a.options.Paused = false
	case Enter:
		a.onEnter(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case link.Noticed:
		a.onNoticed(m)
	case relayEnded:
		a.onRelayEnded(m)
	case kit.Terminated:
		a.onTerminated(m)
	case listener.Drain:
		a.onDrain(c, m)
	case drainExpired:
		a.answerDrain()
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) onEnter(c *kit.Context, m Enter) {
	if err := a.serve(c, m); err != nil {
		m.Refuse(err)
		return
	}
	m.ReplyTo.Tell(Entered{})
}

// serve spawns a connection actor, as a listener does, but with a principal that is already authenticated.
func (a *Actor) serve(c *kit.Context, m Enter) error {
	switch {
	case a.drain != nil:
		return errStopping
	case a.options.Paused && m.Listener != image.Inside:
		return errStarting
	case len(a.sockets) >= a.options.MaxConnections:
		return fmt.Errorf("the node has %d in-process connections, which is limits.connections", len(a.sockets))
	}
	a.spawned++
	number := strconv.FormatUint(a.spawned, 10)
	log := c.Log().With().Str("conn", number).Str("peer", m.Who.Address).Logger()
	config := &conn.ListenerConfig{Name: m.Listener, Principal: m.Who.Principal, Groups: m.Who.Groups}
	child := c.Spawn("conn-"+number, conn.Spec(a.options.Shared, m.Socket, config, &log))
	a.sockets[child] = m.Socket
	return nil
}

func (a *Actor) onChildFailed(m kit.ChildFailed) {
	if _, starting := m.Message.(kit.Started); starting {
		conn.Abort(a.sockets[m.Who])
	}
}

func (a *Actor) onTerminated(m kit.Terminated) {
	if delete(a.sockets, m.Who); len(a.sockets) == 0 {
		a.answerDrain()
	}
}

// onDrain lets each connection respond to its outstanding requests and close.
func (a *Actor) onDrain(c *kit.Context, m listener.Drain) {
	a.answerDrain()
	a.drain = &m
	if len(a.sockets) == 0 {
		a.answerDrain()
		return
	}
	for _, child := range c.Children() {
		child.Tell(conn.Drain{Within: m.Within})
	}
	c.After(m.Within, drainExpired{})
}

func (a *Actor) answerDrain() {
	if a.drain != nil {
		a.drain.ReplyTo.Tell(listener.Drained{Name: a.drain.Name, Cut: len(a.sockets)})
		a.drain.ReplyTo = kit.Address{}
	}
}

// onStopping ends the goroutines. The connections end with the actor, as its children.
func (a *Actor) onStopping() {
	a.answerDrain()
	a.holdings.Close()
}
