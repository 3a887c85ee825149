package conn

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/produce"
)

var (
	errAbandoned = errors.New("requests may be waiting for an actor that hangs")
	errRetry     = errors.New("this node cannot serve the request now, and no error code makes clients retry")
)

// abort closes the connection with a reset, after which all clients reconnect.
func (a *Actor) abort(c *kit.Context, reason string, err error) {
	if a.phase != closed {
		Reset(a.accepted)
		a.close(c, reason, err)
	}
}

// abandonAfter is the age from which a request may be waiting for an actor that hangs.
const abandonAfter = time.Second

// onAbandon closes a busy connection of a stalled node, since even the records of a response may come from a
// disk that hangs. Elsewhere it only ends the requests that have waited, as their deadlines would: some
// programs exit when their only broker disconnects them.
func (a *Actor) onAbandon(c *kit.Context) {
	if a.shared.Env.IsStalled() && !a.pipeline.idle() {
		a.abort(c, endedStalled, errAbandoned)
		return
	}
	for number := a.pipeline.slots.first; number < a.pipeline.slots.next; number++ {
		switch p := a.pipeline.slots.get(number); {
		case p == nil || a.children.isFetcher(p.child) || c.Now().Sub(p.since) < abandonAfter:
		case p.gather != nil:
			p.child.Tell(produce.Abandon{Slot: number})
		default:
			p.child.Tell(request.Abandon{})
		}
	}
}

// AbandonRequests makes clients retry the requests that wait for other actors. It does not block, and needs
// neither the listeners nor their parent. Any goroutine may call it.
func (s *Shared) AbandonRequests() {
	connections := s.Metrics.Connections()
	// The order keeps a simulation deterministic.
	slices.SortFunc(connections, func(a, b Info) int { return cmp.Compare(a.actor.ID(), b.actor.ID()) })
	for _, connection := range connections {
		connection.actor.Tell(request.Abandon{})
	}
}

// onReplaced runs beside the hung turn, so it uses only fields that never change. It closes the socket below
// TLS, whose locks the turn may hold. The socket closes first, so that the turn cannot send a buffer that
// another reply has taken over.
func (a *Actor) onReplaced() {
	if a.stop.Err() == nil {
		a.shared.Metrics.ended.WithLabelValues(endedByFailure).Inc()
	}
	a.end()
	Abort(a.accepted)
	a.holdings.Close()
}

// Abort closes a socket with a reset. A parent calls it for a connection that has failed at kit.Started,
// because that may not have taken charge of its socket.
func Abort(socket net.Conn) {
	Reset(socket)
	_ = socket.Close() // Nothing can be done about an error.
}
