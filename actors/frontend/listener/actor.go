package listener

import (
	"context"
	"math"
	"net"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/holdings"
)

// Defaults of Options.
const (
	DefaultMaxConnections = 20_000
)

// Options configure a listener.
type Options struct {
	Config         conn.ListenerConfig // the listener's name, TLS and SASL
	Address        string              // host:port; port 0 takes a free one
	MaxConnections int                 // further connections are closed at once; 0: DefaultMaxConnections
	// PerHost, if set, returns the connection limit of a client address.
	PerHost func(host string) int
	// Sockets counts the open connections. Listeners that share it share the limits. If it is nil, the
	// listener counts alone.
	Sockets *Sockets
	// OnAccept, if set, is called after a connection has taken a file descriptor, before the next accept.
	OnAccept func()
	// DynamicMax, if set, returns the current max.connections, which caps the other limits.
	DynamicMax func() int
	Paused     bool // bind at once, but accept only after Open; clients wait in the backlog
	Events     kit.Address
	Shared     *conn.Shared
	// Listen opens the address; nil: TCP.
	Listen func(ctx context.Context, network, address string) (net.Listener, error)
	Log    zerolog.Logger
}

// Actor accepts connections at one address. See the package comment for its card.
type Actor struct {
	options     Options
	listener    net.Listener
	accepting   bool
	stop        chan struct{}
	holdings    holdings.Set
	port        *holdings.Holding     // closes listener and stop, which ends the accept loop
	connections map[string]connection // by the address of its actor
	accepted    uint64                // for the names of connections
	failures    int                   // consecutive failed accepts
	drain       *Drain
	timer       kit.Timer

	credentials credentials // at the last poll
	poll        kit.Timer   // is stopped once there is nothing to poll
}

// connection is a socket that a child serves.
type connection struct {
	socket net.Conn
	counts *holdings.Holding // in Options.Sockets
}

// Spec returns the kit.Spec of a listener.
func Spec(options Options) kit.Spec {
	if options.MaxConnections <= 0 {
		options.MaxConnections = DefaultMaxConnections
	}
	if options.Listen == nil {
		options.Listen = (&net.ListenConfig{KeepAliveConfig: keepAlive}).Listen
	}
	if options.PerHost == nil {
		options.PerHost = func(string) int { return options.MaxConnections }
	}
	if options.Sockets == nil {
		options.Sockets = new(Sockets)
	}
	if options.OnAccept == nil {
		options.OnAccept = func() {}
	}
	if options.DynamicMax == nil {
		options.DynamicMax = func() int { return math.MaxInt }
	}
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, stop: make(chan struct{}), connections: make(map[string]connection)}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Open:
		a.onOpen(c)
	case accepted:
		a.onAccepted(c, m)
	case acceptFailed:
		a.onAcceptFailed(c, m)
	case acceptEnded:
		a.onAcceptEnded(m)
	case kit.Terminated:
		a.onTerminated(m)
	case kit.ChildFailed:
		a.onChildFailed(m)
	case pollDue:
		a.onPoll(c)
	case Drain:
		a.onDrain(c, m)
	case drainExpired:
		a.onDrainExpired(c)
	case kit.Stopping:
		a.onStopping()
	}
}

// onStarted binds the address, so that it is known and taken before anything is served there.
func (a *Actor) onStarted(c *kit.Context) {
	c.OnReplace(a.holdings.Close)
	bound, err := a.options.Listen(context.Background(), "tcp", a.options.Address)
	if err != nil {
		a.options.Events.Tell(Bound{Name: a.options.Config.Name, Err: err})
		c.Stop(c.Self())
		return
	}
	a.listener = bound
	a.port = a.holdings.Hold(func() {
		close(a.stop)
		_ = bound.Close() // the address is free either way
	})
	a.poll = c.Every(credentialPollInterval, pollDue{})
	a.options.Events.Tell(Bound{Name: a.options.Config.Name, Addr: bound.Addr()})
	if !a.options.Paused {
		a.onOpen(c)
	}
}

func (a *Actor) onPoll(c *kit.Context) {
	if a.accepting {
		a.pollCredentials(c)
	}
}

// onOpen starts the accept loop.
func (a *Actor) onOpen(c *kit.Context) {
	if a.accepting || a.listener == nil || a.drain != nil {
		return
	}
	a.accepting = true
	loop := &acceptor{
		listener: a.listener, to: c.Self(), sockets: a.options.Sockets, limit: a.limit, stop: a.stop,
		onAccept: a.options.OnAccept, metrics: a.options.Shared.Metrics, log: c.Log(),
		bytesEach: capacity.ConnectionBytes,
	}
	if a.options.Config.TLS != nil {
		loop.bytesEach = capacity.TLSConnectionBytes
	}
	a.pollCredentials(c)
	go loop.run()
	c.Log().Info().Stringer("address", a.listener.Addr()).Msg("listening")
}

// limit returns how many connections may be open as of now.
func (a *Actor) limit() int { return min(a.options.MaxConnections, a.options.DynamicMax()) }

// keepAlive finds clients whose machine has disappeared without closing the connection, within about three
// minutes.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: time.Minute, Interval: 20 * time.Second, Count: 6}

// onAccepted spawns a connection actor for a socket, unless the listener is draining or the host is at its
// limit.
func (a *Actor) onAccepted(c *kit.Context, m accepted) {
	a.failures = 0
	host := m.host.name
	most := min(a.options.PerHost(host), a.options.DynamicMax())
	open, counts := m.serve(), a.holdings.Hold(m.release)
	if a.drain != nil || open > most {
		counts.Release()
		metrics := a.options.Shared.Metrics
		metrics.Reject(m.socket, conn.RefusedHost)
		if a.drain == nil {
			metrics.LogDisconnect(c.Log(), conn.RefusedHost, tooMany(most, "of the host "+host))
		}
		return
	}
	a.accepted++
	number := strconv.FormatUint(a.accepted, 10)
	log := c.Log().With().Str("conn", number).Str("peer", m.socket.RemoteAddr().String()).Logger()
	child := c.Spawn("conn-"+number, conn.Spec(a.options.Shared, m.socket, &a.options.Config, &log))
	a.connections[child.ID()] = connection{m.socket, counts}
}

func (a *Actor) onChildFailed(m kit.ChildFailed) {
	if _, starting := m.Message.(kit.Started); starting {
		conn.Abort(a.connections[m.Who.ID()].socket)
	}
}

// onAcceptFailed logs only the first of consecutive failures, since they repeat while file descriptors are
// exhausted.
func (a *Actor) onAcceptFailed(c *kit.Context, m acceptFailed) {
	a.options.Shared.Metrics.Refused(conn.RefusedAccept)
	if a.failures++; a.failures == 1 {
		c.Log().Error().Err(m.err).Msg("cannot accept connections")
	}
}

// onAcceptEnded makes the actor fail if the loop did: its supervisor rebuilds it.
func (a *Actor) onAcceptEnded(m acceptEnded) {
	if m.err != nil {
		panic(m.err)
	}
}

// onTerminated forgets a connection.
func (a *Actor) onTerminated(m kit.Terminated) {
	ended, known := a.connections[m.Who.ID()]
	if !known {
		return
	}
	delete(a.connections, m.Who.ID())
	ended.counts.Release()
	a.maybeDrained(0)
}

// onDrain closes the listening socket and drains the connections, for controlled shutdown. A second Drain
// replaces the first.
func (a *Actor) onDrain(c *kit.Context, m Drain) {
	a.maybeDrained(len(a.connections))
	a.drain = &m
	a.port.Release()
	for _, child := range c.Children() {
		child.Tell(conn.Drain{Within: m.Within})
	}
	a.timer = c.After(m.Within, drainExpired{})
	if len(a.connections) == 0 {
		a.maybeDrained(0)
	}
}

// onDrainExpired closes the remaining connections.
func (a *Actor) onDrainExpired(c *kit.Context) {
	for _, child := range c.Children() {
		c.Stop(child)
	}
	a.maybeDrained(len(a.connections))
}

// maybeDrained replies to Drain when no connection is left, or when the remaining cut connections were
// closed by force.
func (a *Actor) maybeDrained(cut int) {
	if a.drain == nil || (len(a.connections) > 0 && cut == 0) {
		return
	}
	a.drain.ReplyTo.Tell(Drained{Name: a.options.Config.Name, Cut: cut})
	a.drain = &Drain{}
	if a.timer != nil {
		a.timer.Stop()
	}
}

// onStopping also releases the counts of the connections that stop with the listener, since other listeners
// may share Sockets.
func (a *Actor) onStopping() {
	a.holdings.Close()
	a.maybeDrained(len(a.connections))
}
