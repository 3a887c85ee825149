package console

import (
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configures the console actor.
type Options struct {
	NodeID   int32
	Tunnel   kit.Address // serves the Kafka connections
	History  kit.Address // zero if the node keeps no history
	Registry Registry
	Shared   *conn.Shared
	Log      zerolog.Logger
}

// Actor runs the searches of console users. See the package comment for its card.
type Actor struct {
	options  Options
	spawned  uint64
	searches searches
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case tunnel.Enter, link.Noticed:
		a.options.Tunnel.Tell(m)
	case link.Incoming:
		a.onIncoming(c, m)
	case Search:
		a.onSearch(c, m)
	case history.Read:
		a.options.History.Tell(m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case kit.Stopping:
		a.searches.refuse()
	}
}

// onIncoming serves a search or a read of the history for another node. Nodes without tunnels relay Kafka
// requests to the same service.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	switch request, err := tunnel.ParseCall(m.Body); {
	case err == nil && request.Kind == tunnel.SearchCall:
		m.Body = request.Body
		a.onSearchCall(c, m, Person(request.Who))
	case err == nil && request.Kind == tunnel.HistoryCall:
		m.Body = request.Body
		a.options.History.Tell(m)
	default:
		a.options.Tunnel.Tell(m)
	}
}
