package conn

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/slotpool"
)

// tlsConn is a TLS connection to a client. Writes are buffered until its transport is flushed.
type tlsConn struct {
	*tls.Conn
	transport *tlsTransport
}

func secure(socket net.Conn, config *tls.Config) *tlsConn {
	w := &tlsTransport{Conn: socket, raw: descriptor(socket)}
	return &tlsConn{Conn: tls.Server(w, config), transport: w}
}

// handshake performs the TLS handshake in a slot of the pool, for which it waits until ctx ends. It then
// switches the transport to buffering.
func (s *tlsConn) handshake(ctx context.Context, pool *slotpool.Pool) error {
	s.transport.slot = &handshakeSlot{pool: pool, until: ctx}
	defer s.transport.leaveSlot()
	if err := s.Handshake(); err != nil {
		return err
	}
	s.transport.buffering.Store(true)
	return nil
}

// CloseWrite half-closes the connection. It sends close_notify, so that the client can rule out truncation,
// and then a TCP FIN, since some clients wait for that.
func (s *tlsConn) CloseWrite() error {
	if err := s.Conn.CloseWrite(); err != nil {
		return err
	}
	s.transport.last()
	if half, ok := s.transport.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// tlsTransport is the socket below crypto/tls. That package writes one record of at most 16 KiB at a time,
// and blocks if the socket is full. So after the handshake the transport buffers all writes until a flush,
// which is either non-blocking, in the actor, or blocking, on the writer's goroutine. Records are thereby
// coalesced, and the actor never waits for a client, not even to close the connection.
//
// The reader writes too, after a key update or a protocol violation by the client. Those records are sent
// with the next reply, or when the connection closes.
type tlsTransport struct {
	net.Conn
	raw       syscall.RawConn // nil if the socket has no file descriptor
	buffering atomic.Bool
	attempt   attempt
	pieces    [1][]byte // for the attempt

	// answered is set once the handshake has tried to write, which it does only after its expensive steps.
	// Only the reader uses it, and slot, which is nil from then on.
	answered bool
	slot     *handshakeSlot

	mu      sync.Mutex
	held    *recordBuffer // nil while nothing is buffered
	sending bool          // a blocking flush is in progress
}

// recordBuffer holds unsent TLS records. An idle connection has none.
type recordBuffer struct{ records []byte }

var recordBuffers = sync.Pool{New: func() any { return new(recordBuffer) }}

func (g *recordBuffer) free() {
	if g != nil {
		g.records = g.records[:0]
		recordBuffers.Put(g)
	}
}

// maxHeld bounds the buffered records. It exceeds one encrypted writeStep, so only a client that sends
// endless key updates and never reads can reach it.
const maxHeld = 2 * writeStep

var errKeys = errors.New("client changes its keys without end")

// Write implements net.Conn for the library.
func (w *tlsTransport) Write(data []byte) (int, error) {
	if !w.buffering.Load() {
		w.answered = true
		w.leaveSlot()
		return w.Conn.Write(data)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held == nil {
		w.held = recordBuffers.Get().(*recordBuffer)
	}
	if len(w.held.records)+len(data) > maxHeld {
		return 0, errKeys
	}
	w.held.records = append(w.held.records, data...)
	return len(data), nil
}

// flushNow sends what the socket takes without waiting, and reports whether nothing is left.
func (w *tlsTransport) flushNow() (empty bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held == nil || w.sending || w.raw == nil {
		return w.held == nil, nil
	}
	records := w.held.records
	w.pieces[0] = records
	n, err := w.attempt.try(w.raw, w.pieces[:])
	if n == len(records) {
		w.held.free()
		w.held = nil
		return true, nil
	}
	w.held.records = records[:copy(records, records[n:])]
	return false, err
}

// flush sends everything and waits for that, up to the deadline for writes.
func (w *tlsTransport) flush() error {
	w.mu.Lock()
	held := w.held
	w.held, w.sending = nil, held != nil
	w.mu.Unlock()
	if held == nil {
		return nil
	}
	_, err := w.Conn.Write(held.records)
	held.free()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sending = false
	return err
}

// lastWait is how long a socket without a file descriptor may take for the last record.
const lastWait = 10 * time.Millisecond

// last flushes the final TLS alert if the socket accepts it. Errors are ignored, since the client may be
// gone.
func (w *tlsTransport) last() {
	if w.raw == nil {
		_ = w.Conn.SetWriteDeadline(time.Now().Add(lastWait))
		_ = w.flush()
		return
	}
	_ = w.Conn.SetWriteDeadline(time.Time{}) // crypto/tls leaves an expired deadline behind
	_, _ = w.flushNow()
}

// Close implements net.Conn for the library.
func (w *tlsTransport) Close() error {
	if w.buffering.Load() {
		w.last()
	}
	return w.Conn.Close()
}
