package console

import (
	"errors"
	"net"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configures the console actor.
type Options struct {
	NodeID int32
	Shared *conn.Shared
	Log    zerolog.Logger
}

// Actor serves the in-memory Kafka connections of console users. See the package comment for its card.
type Actor struct {
	options  Options
	spawned  uint64
	tunnels  map[end]*tunnel
	searches searches
}

// end identifies a tunnelled connection by the node that opened it and its number there.
type end struct {
	node   int32
	number uint64
}

// maxTunnels bounds the connections from other nodes.
const maxTunnels = 1000

var (
	errTooManyTunnels = errors.New("too many people look at the console")
	errPipelined      = errors.New("a request came before the answer to the one before it")
	errEnded          = errors.New("the connection has ended; connect again")
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return &Actor{options: options, tunnels: make(map[end]*tunnel)} },
		Log: &options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Enter:
		a.serveConn(c, m.Who, m.Socket)
	case link.Incoming:
		a.onIncoming(c, m)
	case link.Noticed:
		a.onNoticed(m)
	case tunnelEnded:
		a.onTunnelEnded(m)
	case Search:
		a.onSearch(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case kit.Stopping:
		a.onStopping()
	}
}

// serveConn spawns a connection actor for socket, as a listener does, but with a principal that is already
// authenticated.
func (a *Actor) serveConn(c *kit.Context, who Person, socket net.Conn) {
	a.spawned++
	number := strconv.FormatUint(a.spawned, 10)
	log := c.Log().With().Str("conn", number).Str("peer", who.Address).Logger()
	listener := &conn.ListenerConfig{Name: image.Inside, Principal: who.Principal, Groups: who.Groups}
	c.Spawn("conn-"+number, conn.Spec(a.options.Shared, socket, listener, &log))
}

// onIncoming serves a Kafka request or a search that another node relays for a console user.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	request, err := parseCall(m.Body)
	if err != nil {
		m.Refuse(err)
		return
	}
	if request.kind == searchCall {
		a.onSearchCall(c, m, request)
		return
	}
	from := end{m.From, request.number}
	one := a.tunnels[from]
	if one == nil {
		if len(a.tunnels) >= maxTunnels {
			m.Refuse(errTooManyTunnels)
			return
		}
		ours, theirs := memnet.Pipe(request.who.Address, Address(a.options.NodeID))
		one = newTunnel(from, ours, c.Self())
		a.tunnels[from] = one
		a.serveConn(c, request.who, theirs)
		go one.run()
	}
	select {
	case one.calls <- tunnelled{request.body, m}:
	default:
		m.Refuse(errPipelined)
	}
}

// onNoticed closes a tunnel whose remote end has closed. The tunnel's goroutine then sends tunnelEnded.
func (a *Actor) onNoticed(m link.Noticed) {
	request, err := parseCall(m.Body)
	if one := a.tunnels[end{m.From, request.number}]; err == nil && request.kind == endNotice && one != nil {
		one.end()
	}
}

// onTunnelEnded forgets a connection. A request may have come while it ended.
func (a *Actor) onTunnelEnded(m tunnelEnded) {
	one := a.tunnels[m.from]
	if one == nil {
		return
	}
	delete(a.tunnels, m.from)
	one.refuse()
}

// onStopping ends the goroutines. The connections end with the actor, as its children.
func (a *Actor) onStopping() {
	a.searches.refuse()
	for _, one := range a.tunnels {
		one.end()
		one.refuse()
	}
}
