package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/wal"
)

// Transport replaces gRPC between nodes. Cluster simulations use it, since nothing in them may have its own
// goroutine or clock. The protocol stays the same: a Transport only carries items between the two ends of a
// connection, in order, or breaks the connection.
//
// Its methods are called in the turns of actors. It must call the methods of End outside those turns, and
// never concurrently.
type Transport interface {
	// Dial starts to connect end to the node at address. It must not call end before it returns.
	Dial(address string, end *End)
	// HangUp closes the connection of end, or cancels the attempt. The Transport must not call end
	// afterwards.
	HangUp(end *End)
	// Now returns the time for heartbeat timeouts and round-trip measurements.
	Now() time.Time
	// Pull starts a snapshot transfer by sending request to the node at address; see Peers.Pull.
	Pull(address string, request wire.Item, arrived func([]byte), ended func(error)) applier.Stream
}

// End is the dialling node's end of a connection over a Transport.
type End struct {
	dialer    *dialer
	transport Transport
	session   *session // nil until the hello is answered
	over      bool
	discovery *discovery // nil for a link
}

// over begins an attempt over a transport and returns how to give it up.
func (d *dialer) over(transport Transport) (abandon context.CancelFunc) {
	end := &End{dialer: d, transport: transport}
	transport.Dial(d.address, end)
	return end.hangUp
}

func (e *End) hangUp() {
	if !e.over {
		e.over = true
		e.transport.HangUp(e)
	}
}

// Node returns the id of the node that is dialled, or AnyNode if only its address is known.
func (e *End) Node() int32 { return e.dialer.node }

// Greet returns the hello, which the Transport passes to the peer's server.Listener.Enter.
func (e *End) Greet() wire.Item {
	if e.discovery != nil {
		return e.discovery.greet
	}
	return e.dialer.hello()
}

// Welcome handles the peer's response to Greet. If it returns an error, the Transport must pass that to Fail.
// Otherwise the link is up, and notify is called whenever Control or Bulk has items.
func (e *End) Welcome(answer []wire.Item, notify func()) error {
	if e.discovery != nil {
		e.discovery.response = answer
		return io.EOF
	}
	hello, _, err := e.dialer.welcome(answer)
	if err != nil {
		return err
	}
	s := e.dialer.session(*hello, e.cancel, e.transport.Now, 1)
	s.failureDetector = &failureDetector{session: s, limit: e.dialer.peers.options.Silence}
	s.control.Notify(notify)
	s.bulk[0].Notify(notify)
	s.aside.Notify(notify)
	e.session = s
	e.dialer.to.Tell(opened{attempt: e.dialer.attempt, session: s})
	s.control.Add(s.ping())
	return nil
}

// cancel closes the connection from this side and notifies the link actor.
func (e *End) cancel(err error) {
	if e.over {
		return
	}
	e.hangUp()
	e.tellEnded(err)
}

func (e *End) tellEnded(err error) {
	if e.session != nil {
		e.session.over.Store(true)
	}
	e.dialer.to.Tell(ended{attempt: e.dialer.attempt, err: err})
}

// Control removes and returns the heartbeats and small messages that are queued. The Transport passes them to
// the peer's server.PeerConn.Receive.
func (e *End) Control() []wire.Item { return e.session.control.Take() }

// Bulk is like Control for Raft appends and large calls.
func (e *End) Bulk() []wire.Item { return append(e.session.bulk[0].Take(), e.session.aside.Take()...) }

// Receive handles the peer's responses. After an error the Transport must close the connection.
func (e *End) Receive(items []wire.Item) error {
	r := reader{session: e.session, peer: e.dialer.peer, to: e.dialer.to}
	now := e.session.age()
	e.session.failureDetector.heard(now)
	for i := range items {
		if err := r.handle(&items[i], now); err != nil {
			return err
		}
	}
	return nil
}

// Beat queues a heartbeat, or returns an error if the peer has been silent for too long. The Transport calls
// it every BeatEvery.
func (e *End) Beat() error {
	if quiet := e.session.failureDetector.quiet(); quiet >= e.session.failureDetector.limit {
		return fmt.Errorf("peer is silent for %v", quiet.Round(time.Millisecond))
	}
	for _, item := range e.dialer.peer.beat(e.session) {
		e.session.control.Add(item)
	}
	return nil
}

// BeatEvery is the heartbeat interval.
const BeatEvery = pingEvery

// HelloTimeout is how long a transport waits for the answer to a hello before it fails the attempt.
const HelloTimeout = minStepTimeout

// Fail tells the link that the attempt has failed or the connection is lost. The Transport must not call the
// End afterwards.
func (e *End) Fail(err error) {
	if err == nil {
		err = errors.New("connection is lost")
	}
	if !e.over {
		e.over = true
		e.tellEnded(err)
	}
}

// HasTransport reports whether Options.Transport is set, so that snapshots are fetched with Pull instead of
// CatchUp.
func (p *Peers) HasTransport() bool { return p.options.Transport != nil }

// Pull is the non-blocking form of CatchUp, over a Transport. It calls arrived for each chunk that
// Stream.More has requested. It calls ended with nil after the last chunk, or with the error that ended the
// transfer.
func (p *Peers) Pull(
	node int32, group wal.GroupID, have []byte, arrived func([]byte), ended func(error),
) applier.Stream {
	address := ""
	if one := p.peer(node); one != nil && one.session.Load() != nil {
		address, _ = one.address.Load().(string)
	}
	hello := p.self.Hello()
	request := wire.Item{Kind: wire.Request, Hello: &hello, Group: group, Body: have}
	return p.options.Transport.Pull(address, request, arrived, ended)
}
