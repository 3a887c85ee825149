package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// cpusPerConnection and maxDefaultConnections give the default of Options.Connections. A connection keeps
	// at most one CPU busy on each side, and eight fill any network that limits a flow to 5 Gbit/s or more.
	cpusPerConnection, maxDefaultConnections = 4, 8
	// stallSilences times Options.Silence is how long a bulk connection may stall. It is more than one, because
	// the peer is known to be alive, and a connection under load loses packets.
	stallSilences = 4
	// The connection for small messages may stall for Options.Silence and so many round trips.
	stallRoundTrips = 4
	// idleChecks is the interval, in heartbeats, at which an unused bulk connection is pinged: 15 s.
	idleChecks = 120
)

func defaultConnections() int {
	return min(max(runtime.GOMAXPROCS(0)/cpusPerConnection, 1), maxDefaultConnections)
}

// appends returns the outbox for the appends of a group. The groups that one node leads often have ids at
// even distances, so the id is hashed with the golden ratio, which spreads such ids evenly.
func (s *session) appends(group wal.GroupID) *wire.Outbox {
	const golden = 0x9e3779b97f4a7c15
	return s.bulk[(uint64(group)*golden>>32)*uint64(len(s.bulk))>>32]
}

// bulkConn is the connection of one outbox of a session. The heartbeats of the control
// connection say nothing about it, so it has pings of its own: one at a time, after anything was sent. A ping
// may wait behind much data, so the peer also reports that bytes arrive, with pongs of number 0.
type bulkConn struct {
	*connection
	frames *wire.Conn
	outbox *wire.Outbox
	ping   chan time.Time // holds a value while a ping is due

	sent       atomic.Int64 // frames since the last ping was due, without that ping
	unanswered atomic.Bool  // a ping is due or on its way
	checks     atomic.Int64 // since the ping was due, or bytes have arrived
}

// openBulk gives each outbox of a session a connection, all at once. The connections
// end with the session, which the peer has given a number.
func (d *dialer) openBulk(s *session, to endpoint, number uint64) error {
	late := time.AfterFunc(d.timeout, func() {
		s.cancel(&handshakeTimeoutError{"accepted a bulk connection", d.timeout, true})
	})
	defer late.Stop()
	var opening sync.WaitGroup
	open := func(outbox *wire.Outbox, use wal.GroupID) {
		b := &bulkConn{connection: &connection{endpoint: to}, outbox: outbox, ping: make(chan time.Time, 1)}
		s.bulkConns = append(s.bulkConns, b)
		request := wire.Item{
			Kind: wire.Request, Hello: new(d.peers.self.Hello()), Number: number, Group: use,
			Body: binary.BigEndian.AppendUint64(nil, s.hello.Instance),
		}
		opening.Go(func() {
			defer s.recover("dialer")
			if err := b.join(s.ctx, request); err != nil {
				s.cancel(fmt.Errorf("open a bulk connection: %w", err))
			}
		})
	}
	for _, outbox := range s.bulk {
		open(outbox, wire.ForAppends)
	}
	open(s.aside, wire.ForCalls)
	open(s.control, wire.ForAppends)
	opening.Wait()
	return context.Cause(s.ctx)
}

// join dials, authenticates like the control connection, and waits until the peer has accepted the request.
func (b *bulkConn) join(ctx context.Context, request wire.Item) error {
	socket, err := b.dial(ctx)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, b.closeSocket)
	if _, err := io.WriteString(socket, wire.BulkPreface); err != nil {
		return err
	}
	b.frames = wire.NewConn(socket)
	b.frames.OnRead = func() { b.checks.Store(0) }
	if err := b.frames.SendMsg(&wire.Frame{Items: b.seal(request)}); err != nil {
		return err
	}
	var answer wire.Frame
	switch err := b.frames.RecvMsg(&answer); {
	case err != nil:
		return err
	case len(answer.Items) == 1 && answer.Items[0].Kind == wire.Join:
		return nil
	case len(answer.Items) == 1 && answer.Items[0].Kind == wire.Refuse:
		return RemoteError{Text: answer.Items[0].Text}
	}
	return errors.New("unexpected answer from the peer")
}

func (b *bulkConn) requestPing() {
	b.checks.Store(0)
	b.sent.Store(-1)
	b.unanswered.Store(true)
	select {
	case b.ping <- time.Time{}:
	default:
	}
}

// stalled runs at each heartbeat. It counts heartbeats and not time, which goes on while a process is frozen.
func (b *bulkConn) stalled(limit time.Duration) bool {
	checks := b.checks.Add(1)
	if b.unanswered.Load() {
		return time.Duration(checks)*pingEvery >= limit
	}
	if b.sent.Load() > 0 || b.outbox.Bytes() > 0 || checks >= idleChecks {
		b.requestPing()
	}
	return false
}

// SendMsg implements wire.Sender.
func (b *bulkConn) SendMsg(message any) error {
	b.sent.Add(1)
	return b.frames.SendMsg(message)
}

// serveBulk starts the writer and the reader of a bulk connection. Either ends the session when it fails.
func (d *dialer) serveBulk(r *reader, b *bulkConn, goroutines *sync.WaitGroup) {
	s := r.session
	beat := wire.Beat{Time: b.ping, Items: func() []wire.Item { return []wire.Item{s.ping()} }}
	goroutines.Go(func() { d.write(s, b.outbox, beat, b) })
	goroutines.Go(func() {
		defer s.recover("reader")
		s.cancel(r.runBulk(b))
	})
}

// runBulk reads a bulk connection until it ends, and returns why it did. What arrives here must not count for
// the failure detector of the session, or it would hide a stalled control connection.
func (r *reader) runBulk(b *bulkConn) error {
	var frame wire.Frame
	for {
		switch err := b.frames.RecvMsg(&frame); {
		case errors.Is(err, io.EOF):
			return errClosed
		case err != nil:
			return err
		}
		r.peer.bytesReceived.Add(uint64(frame.Size))
		for i := range frame.Items {
			if item := &frame.Items[i]; item.Kind != wire.Pong {
				if err := r.handle(item, 0); err != nil {
					return err
				}
			} else if item.Number != 0 {
				b.unanswered.Store(false)
			}
		}
		clear(frame.Items)
	}
}
