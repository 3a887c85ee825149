package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// dialer runs one connection attempt and, if that succeeds, the connection's I/O goroutines. Its own
// goroutine becomes the reader of the control stream. It starts the writer of that stream, and a reader and a
// writer for each bulk connection.
type dialer struct {
	attempt uint64
	node    int32
	address string
	peers   *Peers
	peer    *peer
	to      kit.Address // of the actor
	// timeout bounds the handshake from dialling to the response to the hello, and then that of the bulk
	// connections.
	timeout time.Duration

	tracksPositions bool // the peer takes wire.Mark items
}

// run connects and serves the connection. It sends the actor opened if the handshake succeeds, and always
// ended.
func (d *dialer) run(parent context.Context) {
	var err error
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("dialer failed: %v\n%s", reason, debug.Stack())
		}
		d.to.Tell(ended{attempt: d.attempt, err: err})
	}()
	err = d.serve(parent)
}

func (d *dialer) serve(parent context.Context) error {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	conn, err := d.peers.connect(d.address, wire.Window)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // it fails only if it is closed already
	conn.answered = new(atomic.Bool)
	expired := func() error {
		return &handshakeTimeoutError{"answered the hello", d.timeout, conn.answered.Load()}
	}
	late := time.AfterFunc(d.timeout, func() { cancel(expired()) })
	defer late.Stop()
	control, welcome, number, err := d.greet(ctx, conn)
	if !late.Stop() {
		return expired()
	}
	if err != nil {
		return err
	}
	s := d.session(*welcome, cancel, time.Now, d.peers.options.Connections)
	s.ctx = ctx
	if err := d.openBulk(s, conn.endpoint, number); err != nil {
		return err
	}
	s.failureDetector = &failureDetector{session: s, limit: d.peers.options.Silence, rtt: &d.peer.rtt}
	s.failureDetector.heard(s.age()) // The time for the bulk connections was no silence.
	pings, leave, err := d.peers.heartbeatScheduler.join(s.failureDetector)
	if err != nil {
		return err
	}
	defer leave()
	defer s.over.Store(true)
	d.to.Tell(opened{attempt: d.attempt, session: s})
	r := &reader{session: s, peer: d.peer, to: d.to}
	var others sync.WaitGroup
	beat := wire.Beat{Time: pings, Items: func() []wire.Item { return d.peer.beat(s) }}
	firstPing := wire.NewOutbox(controlQueue)
	firstPing.Add(s.ping())
	others.Go(func() { d.write(s, firstPing, beat, control) })
	for _, b := range s.bulkConns {
		d.serveBulk(r, b, &others)
	}
	err = r.run(control)
	cause := context.Cause(ctx) // the local reason for closing, not the read error that it caused
	cancel(err)
	others.Wait()
	if cause != nil && !errors.Is(cause, context.Canceled) {
		return cause
	}
	return err
}

// greet exchanges hellos on a new control stream, and returns the number that the peer has given the session.
// It sends this node's newest hello, and checks the peer's against the newest too.
func (d *dialer) greet(ctx context.Context, conn *connection) (grpc.ClientStream, *Hello, uint64, error) {
	control, err := conn.NewStream(ctx, &wire.ControlStream, wire.ControlMethod)
	if err != nil {
		return nil, nil, 0, conn.explain(err)
	}
	err = control.SendMsg(&wire.Frame{Items: conn.seal(wire.Unfold(d.hello())...)})
	if err != nil && !errors.Is(err, io.EOF) { // after EOF, RecvMsg returns the cause
		return nil, nil, 0, plain(err)
	}
	var answer wire.Frame
	if err := control.RecvMsg(&answer); err != nil {
		return nil, nil, 0, conn.explain(err)
	}
	items, err := conn.unseal(answer.Items)
	if err != nil {
		return nil, nil, 0, err
	}
	welcome, number, err := d.welcome(items)
	if err == nil && wire.ReleaseOf(number) == 0 {
		err = d.probeRelease(control, welcome)
	}
	if err != nil {
		return nil, nil, 0, err
	}
	if err := d.peers.CheckRelease(welcome, number); err != nil {
		return nil, nil, 0, refusal{error: err}
	}
	return control, welcome, number, nil
}

// hello returns the first item of a connection. If the peer's last refusal asked for it, the item includes
// the WAL position that this node last saw of the peer.
func (d *dialer) hello() wire.Item {
	hello := d.peers.self.Hello()
	number := wire.GreetNumber(d.peers.dials.Add(1), d.node)
	greet := wire.Item{Kind: wire.Greet, Hello: &hello, Number: number}
	if positions := d.peers.options.Past; positions != nil {
		greet.Number |= wire.FlagPositions
		if directory := d.peer.asked.Swap(nil); directory != nil {
			greet.Text, greet.Mark = *directory, positions.Seen(d.node, *directory)
		}
	}
	return greet
}

// verifyPosition checks this node's data directory against the WAL position that the peer last saw of it, to
// detect a rollback before anything else is sent. It returns the response without the position.
func (d *dialer) verifyPosition(answer []wire.Item) ([]wire.Item, error) {
	positions := d.peers.options.Past
	if positions == nil || len(answer) != 2 || answer[1].Kind != wire.Mark {
		return answer, nil
	}
	d.tracksPositions = true
	if err := positions.Verify(answer[1].Mark, d.node); err != nil {
		if answer[0].Kind == wire.Refuse { // Another process runs as this node, and may have taken its place.
			err = fmt.Errorf("%s; %w", answer[0].Text, err)
		}
		return nil, refusal{error: err}
	}
	return answer[:1], nil
}

// welcome validates the response to the hello, and returns the peer's hello and the session number.
func (d *dialer) welcome(answer []wire.Item) (*Hello, uint64, error) {
	answer, err := d.verifyPosition(answer)
	if err != nil {
		return nil, 0, err
	}
	switch {
	case len(answer) > 0 && answer[0].Kind == wire.Refuse:
		no := refusal{error: fmt.Errorf("node %d at %s refuses this node: %s", d.node, d.address, answer[0].Text)}
		if len(answer) == 2 && answer[1].Kind == wire.Greet {
			no.by = *answer[1].Hello
			if answer[1].Number&wire.FlagPositions != 0 && no.by.Node == d.node {
				d.peer.asked.Store(&no.by.Directory)
			}
		}
		return nil, 0, no
	case len(answer) != 1 || answer[0].Kind != wire.Welcome:
		return nil, 0, errors.New("unexpected answer from the peer to the hello")
	}
	hello := answer[0].Hello
	if err := Check(d.peers.self.Hello(), *hello); err != nil {
		return nil, 0, refusal{error: err}
	}
	if hello.Node != d.node {
		return nil, 0, refusal{error: fmt.Errorf("%s is the address of node %d according to [[peers]], but "+
			"node %d answers: correct [[peers]], or the node_id there", d.address, d.node, hello.Node)}
	}
	return hello, answer[0].Number, nil
}

// session returns the session of a connection whose hello was accepted.
func (d *dialer) session(
	hello Hello, cancel context.CancelCauseFunc, now func() time.Time, connections int,
) *session {
	s := &session{
		attempt: d.attempt, hello: hello, cancel: cancel, now: now, established: now(),
		control: wire.NewOutbox(controlQueue), bulk: wire.NewOutboxes(connections, d.peers.options.Queue),
		aside: wire.NewOutbox(asideQueue),
	}
	if d.tracksPositions {
		s.positions = d.peers.options.Past
		s.maybeSendPosition() // The peer learns the position before it gets any vote.
	}
	return s
}

// follow cancels the transfer when the link to its node goes down. Only the link's heartbeats detect a frozen
// node.
func (r *remoteSnapshot) follow(s *session) {
	select {
	case <-s.ctx.Done():
		r.cancel(ErrDown)
	case <-r.ctx.Done():
	}
}
