package conn

import (
	"cmp"
	"errors"
	"net"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
)

var (
	errLostMessage = errors.New("the connection has lost a message")
	errAbandoned   = errors.New("requests may be waiting for an actor that hangs")
	errRetry       = errors.New("this node cannot serve the request now, and no error code makes clients retry")
)

// vital is a part of the messages without which a connection cannot go on. After a lost frame or identity,
// no later request may begin.
type vital struct{ of *stats }

// Refuse implements kit.Request.
func (m vital) Refuse(error) {
	if m.of == nil || m.of.broken.Swap(true) {
		return
	}
	m.of.actor.Tell(messageLost{})
}

// onMessageLost does not wait for the reader and the writer, since the message may have been their last.
func (a *Actor) onMessageLost(c *kit.Context) {
	a.abort(c, endedByFailure, errLostMessage)
	c.Stop(c.Self())
}

// abort closes the connection with a reset, after which all clients reconnect.
func (a *Actor) abort(c *kit.Context, reason string, err error) {
	if a.phase != closed {
		Reset(a.accepted)
		a.close(c, reason, err)
	}
}

// startChecks starts the timer, which runs until the connection is found idle.
func (a *Actor) startChecks(c *kit.Context) {
	if a.checks == nil {
		a.checks = c.Every(request.CheckInterval, request.Check{})
	}
}

// onCheck inquires about the requests that have been open since the last check, and makes up for the other
// messages that may have been lost.
func (a *Actor) onCheck(c *kit.Context) {
	if a.checks == nil {
		return // The message was already in the batch when the timer was stopped.
	}
	for number := a.pipeline.slots.first; number < a.checked; number++ {
		switch p := a.pipeline.slots.get(number); {
		case a.phase == closed:
			return
		case p == nil:
		case !p.child.IsZero():
			p.child.Tell(request.Inquiry{Slot: number, ReplyTo: c.Self()})
		case a.credential.refusal != nil: // The timer of a failed authentication is long past.
			a.close(c, endedLogin, nil)
		}
	}
	a.checked = a.pipeline.slots.next
	a.injection.checkDelays()
	if a.credential.renewed {
		a.children.tellFetchers(fetch.Reauthenticated{Client: a.client})
	}
	a.checkCredential(c)
	switch {
	case a.phase == serving && a.pipeline.idle():
		a.checks.Stop()
		a.checks = nil
	case a.phase == serving:
	case a.closing.checks.Overdue(a.closing.within):
		a.close(c, endedDrained, nil)
	default:
		a.children.tellFetchers(fetch.Finish{})
	}
}

// onAbandon closes a busy connection of a stalled node, since even the records of a response may come from a
// disk that hangs. Elsewhere it only ends the requests that have waited, as their deadlines would: some
// programs exit when their only broker disconnects them.
func (a *Actor) onAbandon(c *kit.Context) {
	if a.shared.Env.IsStalled() && !a.pipeline.idle() {
		a.abort(c, endedStalled, errAbandoned)
		return
	}
	for number := a.pipeline.slots.first; number < a.checked; number++ {
		if p := a.pipeline.slots.get(number); p != nil && !a.children.isFetcher(p.child) {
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
// TLS, whose locks the turn may hold. Requests and replies have no pooled buffers that could be reused.
func (a *Actor) onReplaced() {
	if a.stop.Err() == nil {
		a.shared.Metrics.ended.WithLabelValues(endedByFailure).Inc()
	}
	a.end()
	a.holdings.Close()
	Abort(a.accepted)
}

// Abort closes a socket with a reset. A parent calls it for a connection that has failed at kit.Started,
// because that may not have taken charge of its socket.
func Abort(socket net.Conn) {
	Reset(socket)
	_ = socket.Close() // Nothing can be done about an error.
}
