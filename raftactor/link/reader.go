package link

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

var errClosed = errors.New("peer has closed the connection")

// run reads until the stream ends and returns why it did.
func (r *reader) run(stream grpc.ClientStream) error {
	var frame wire.Frame
	for {
		switch err := stream.RecvMsg(&frame); {
		case errors.Is(err, io.EOF):
			return errClosed
		case err != nil:
			return plain(err)
		}
		now := r.session.age()
		r.session.failureDetector.heard(now)
		r.peer.bytesReceived.Add(uint64(frame.Size))
		for i := range frame.Items {
			if err := r.handle(&frame.Items[i], now); err != nil {
				return err
			}
		}
		clear(frame.Items)
	}
}

func (r *reader) handle(item *wire.Item, now time.Duration) error {
	switch item.Kind {
	case wire.Pong:
		r.peer.measure(now - r.session.sentAt(item.Number))
	case wire.Return:
		m := returned{number: item.Number, body: item.Body}
		if item.Failed {
			m.err = RemoteError{Text: item.Text}
		}
		r.to.Tell(m)
	case wire.Refuse:
		return refusal{error: fmt.Errorf("the peer says: %s", item.Text)}
	default:
		return fmt.Errorf("unexpected item of kind %d from the peer", item.Kind)
	}
	return nil
}

// RecordPong handles a pong that arrived along with a ping of the node. A pong for an earlier connection is
// ignored. A late pong counts: its sender is slow and not dead, and a new connection would be no faster.
func (p *Peers) RecordPong(node int32, number uint64) {
	one := p.peer(node)
	if one == nil {
		return
	}
	s := one.session.Load()
	if s == nil {
		return
	}
	now := s.age()
	if sent := s.sentAt(number); 0 <= sent && sent <= now {
		s.failureDetector.heard(now)
	}
}

// ping returns a ping whose number, which comes back in the pong, is the time in Unix nanoseconds.
func (s *session) ping() wire.Item {
	return wire.Item{Kind: wire.Ping, Number: uint64(s.established.Add(s.age()).UnixNano())}
}

// sentAt returns the age that the session had when it sent the ping with a number. The result is negative for
// a ping of an earlier session.
func (s *session) sentAt(number uint64) time.Duration {
	return time.Duration(int64(number) - s.established.UnixNano())
}

// failureDetector ends a session whose peer has been silent for limit. It also requires that this process has
// run several checks during the silence. That keeps the links of a process that was itself frozen, and has
// not read its sockets yet.
type failureDetector struct {
	session *session
	limit   time.Duration
	rtt     *atomic.Int64 // that of the peer; nil without bulk connections
	last    atomic.Int64  // the session's age, in nanoseconds, when the last frame arrived
	checks  atomic.Int64  // checks since that frame
}

func (w *failureDetector) heard(now time.Duration) {
	w.last.Store(int64(now))
	w.checks.Store(0)
}

// quiet returns the time since the last frame arrived.
func (w *failureDetector) quiet() time.Duration {
	return w.session.age() - time.Duration(w.last.Load())
}

// check runs at each heartbeat. A peer's pings arrive just after a heartbeat, so a part of an interval is
// subtracted from the limit; otherwise a dead peer would be detected one interval late.
func (w *failureDetector) check() {
	checks, quiet := w.checks.Add(1), w.quiet()
	if quiet >= w.limit-pingEvery/4 && time.Duration(checks)*pingEvery > w.limit/2 {
		w.session.cancel(fmt.Errorf("%w for %v", errSilent, quiet.Round(time.Millisecond)))
	}
	for _, b := range w.session.bulkConns {
		limit := stallSilences * w.limit
		if b.outbox == w.session.control { // Votes and acknowledgements wait for it, and never behind much data.
			limit = min(limit, w.limit+stallRoundTrips*time.Duration(w.rtt.Load()))
		}
		if b.stalled(limit) {
			w.session.cancel(fmt.Errorf("%w on a bulk connection for %v", errSilent, limit))
		}
	}
}

// measure updates the smoothed round-trip time, as TCP does.
func (p *peer) measure(sample time.Duration) {
	old := time.Duration(p.rtt.Load())
	if old == 0 {
		old = sample
	}
	p.rtt.Store(int64(max(1, old+(sample-old)/8)))
}
