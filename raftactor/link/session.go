package link

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Limits of the outboxes, in bytes.
const (
	controlQueue = 16 << 20 // of small messages
	asideQueue   = maxBody  // of large calls
)

// session is an outgoing control connection whose handshake has succeeded, with its bulk connections.
type session struct {
	attempt uint64
	hello   Hello           // of the peer
	ctx     context.Context // ends with the session; nil over a Transport
	cancel  context.CancelCauseFunc
	over    atomic.Bool // The connection is lost, and the actor is being told.

	control   *wire.Outbox   // all small messages
	bulk      []*wire.Outbox // appends; see appends
	aside     *wire.Outbox   // large calls
	bulkConns []*bulkConn    // none over a Transport

	tunnels tunnelPool

	positions    PositionTracker // nil if the peer takes no wire.Mark
	sentPosition datadir.Mark    // the last position sent; owned by the control stream's writer
	beatItems    [3]wire.Item    // the same

	now             func() time.Time
	established     time.Time
	failureDetector *failureDetector
}

// maybeSendPosition sends this node's durable WAL position, if that has changed and the peer takes it. The
// peer may have to store it first, so it stays in order with the votes.
func (s *session) maybeSendPosition() {
	if s.positions == nil {
		return
	}
	now := s.positions.Mark()
	if now != s.sentPosition && s.control.Add(wire.Item{Kind: wire.Mark, Mark: now}) {
		s.sentPosition = now
	}
}

// age returns the time since the session was established.
func (s *session) age() time.Duration { return s.now().Sub(s.established) }

// queue returns the outbox for a call with the given body size.
func (s *session) queue(body int) *wire.Outbox {
	if body > wire.Large {
		return s.aside
	}
	return s.control
}

// waiting returns how many bytes wait.
func (s *session) waiting() int64 {
	bytes := s.control.Bytes() + s.aside.Bytes()
	for _, outbox := range s.bulk {
		bytes += outbox.Bytes()
	}
	return bytes
}

// close ends the connection. It returns how many items were not sent.
func (s *session) close(err error) int {
	s.cancel(err)
	dropped := s.control.Close() + s.aside.Close()
	for _, outbox := range s.bulk {
		dropped += outbox.Close()
	}
	return dropped
}

// recover is deferred by the goroutines of a session, so that a panic ends the session and not the process.
func (s *session) recover(who string) {
	if reason := recover(); reason != nil {
		s.cancel(fmt.Errorf("%s failed: %v\n%s", who, reason, debug.Stack()))
	}
}

// refusal is the error of an attempt where a node has refused the other.
type refusal struct {
	error
	by Hello // the hello of the refusing node; zero if it sent none
}

// reader reads the answers on the streams of a session.
type reader struct {
	session *session
	peer    *peer
	to      kit.Address // of the actor
}
