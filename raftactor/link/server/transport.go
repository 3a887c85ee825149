package server

import (
	"net"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Transport is the accepting side of a link.Transport. It must call the methods of Listener and PeerConn
// outside the turns of actors, and never concurrently.
type Transport interface {
	// Listen passes the connections to address on to the listener, until Shut is called for that listener.
	Listen(address string, listener *Listener) (net.Addr, error)
	Shut(listener *Listener)
}

// Listener accepts the connections of peers over a Transport.
type Listener struct{ handler *handler }

// PeerConn is the server's end of a connection that a Listener has accepted.
type PeerConn struct{ session *session }

// listenOnTransport listens on Config.Transport instead of a socket.
func (a *Actor) listenOnTransport(c *kit.Context) {
	a.handler = newHandler(a.config, *c.Log())
	listener := &Listener{a.handler}
	address, err := a.config.Transport.Listen(a.config.Address, listener)
	if err != nil {
		a.config.Events.Tell(Bound{Err: err})
		c.Stop(c.Self())
		return
	}
	a.transportListener = listener
	a.config.Events.Tell(Bound{Addr: address})
}

// Enter handles the hello of a connecting peer. It returns the response, which is empty if the peer has
// abandoned this attempt, and the connection, which is nil unless the peer is accepted. notify is called
// whenever Answers has items, and hangUp when the server closes the connection.
func (l *Listener) Enter(greet wire.Item, notify, hangUp func()) (answer []wire.Item, conn *PeerConn) {
	if len(greet.Body) > 0 {
		return l.handler.discover(Discovery{From: *greet.Hello, Proof: Proven, Body: greet.Body}), nil
	}
	s := newSession(l.handler, nil, func(error) { hangUp() })
	s.outbox.Notify(notify)
	one, admitted := l.handler.welcome(s, &greet)
	if one.Kind != 0 {
		answer = l.handler.completeAnswer(&greet, one)
	}
	if !admitted {
		return answer, nil
	}
	s.reportHello(greet.Hello)
	return answer, &PeerConn{s}
}

// Receive handles items that the peer sent on any of its streams. After an error the Transport must close the
// connection.
func (p *PeerConn) Receive(items []wire.Item) error {
	if p.session.over.Load() {
		return errReplaced
	}
	return p.session.handle(items)
}

// Answers removes and returns the items that are queued for the peer.
func (p *PeerConn) Answers() []wire.Item { return p.session.outbox.Take() }

// Leave tells the server that the connection is lost.
func (p *PeerConn) Leave() {
	p.session.outbox.Close()
	p.session.handler.leave(p.session)
}

// Share opens a snapshot for a peer's snapshot transfer request. It returns an error if the peer may not
// connect; otherwise replyTo gets applier.SnapshotOpened.
func (l *Listener) Share(request wire.Item, replyTo kit.Address) error {
	if err := l.handler.check(request.Hello); err != nil {
		return err
	}
	l.handler.config.OpenSnapshot(request.Group, request.Body, replyTo)
	return nil
}
