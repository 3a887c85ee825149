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

// Options are what the actor works with.
type Options struct {
	NodeID int32
	Shared *conn.Shared
	Log    zerolog.Logger
}

// Actor serves connections of people. See the package comment for its card.
type Actor struct {
	options  Options
	spawned  uint64
	tunnels  map[end]*tunnel
	searches searches
}

// end names a connection of a person on another node.
type end struct {
	node   int32
	number uint64
}

// mostTunnels bounds the connections from other nodes.
const mostTunnels = 1000

var (
	errCrowded = errors.New("too many people look at the console")
	errOutrun  = errors.New("a request came before the answer to the one before it")
	errEnded   = errors.New("the connection has ended; connect again")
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
		a.enter(c, m.Who, m.Socket)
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

// enter serves a socket as a listener does, except that the principal is known.
func (a *Actor) enter(c *kit.Context, who Person, socket net.Conn) {
	a.spawned++
	number := strconv.FormatUint(a.spawned, 10)
	log := c.Log().With().Str("conn", number).Str("peer", who.Address).Logger()
	door := &conn.Door{Name: image.Inside, Principal: who.Principal, Groups: who.Groups}
	c.Spawn("conn-"+number, conn.Spec(a.options.Shared, socket, door, &log))
}

// onIncoming has a request of a person on another node answered.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	asked, err := parseCall(m.Body)
	if err != nil {
		m.Refuse(err)
		return
	}
	if asked.kind == searchCall {
		a.onSearchCall(c, m, asked)
		return
	}
	from := end{m.From, asked.number}
	one := a.tunnels[from]
	if one == nil {
		if len(a.tunnels) >= mostTunnels {
			m.Refuse(errCrowded)
			return
		}
		ours, theirs := memnet.Pipe(asked.who.Address, Address(a.options.NodeID))
		one = newTunnel(from, ours, c.Self())
		a.tunnels[from] = one
		a.enter(c, asked.who, theirs)
		go one.run()
	}
	select {
	case one.calls <- tunnelled{asked.body, m}:
	default:
		m.Refuse(errOutrun)
	}
}

// onNoticed ends a connection whose other side has ended. Its goroutine says when it is done.
func (a *Actor) onNoticed(m link.Noticed) {
	asked, err := parseCall(m.Body)
	if one := a.tunnels[end{m.From, asked.number}]; err == nil && asked.kind == endNotice && one != nil {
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
