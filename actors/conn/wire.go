package conn

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// secured is a TLS connection to a client. What is written to it leaves when it is flushed.
type secured struct {
	*tls.Conn
	wire *wire
}

func secure(socket net.Conn, config *tls.Config) *secured {
	w := &wire{Conn: socket, raw: descriptor(socket)}
	return &secured{Conn: tls.Server(w, config), wire: w}
}

// Handshake shadows that of the library: from its end on the wire gathers.
func (s *secured) Handshake() error {
	if err := s.Conn.Handshake(); err != nil {
		return err
	}
	s.wire.gathers.Store(true)
	return nil
}

// CloseWrite tells the client that nothing more comes: first by TLS, so that it knows that nobody has cut the
// connection, then by TCP, since some clients wait for that.
func (s *secured) CloseWrite() error {
	if err := s.Conn.CloseWrite(); err != nil {
		return err
	}
	s.wire.last()
	if half, ok := s.wire.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// wire is the socket below TLS. The library writes record by record, 16 KiB at most, and waits if the socket
// takes no more. After the handshake the wire only gathers what is written, and sends it when it is flushed:
// without waiting in the actor's turn, or else on the writer's goroutine. So records leave together, and no
// turn waits for a client, not even for the one that closes the connection.
//
// The reader also writes, when a client changes its keys or breaks the protocol. That leaves with the next
// reply, or when the connection closes.
type wire struct {
	net.Conn
	raw     syscall.RawConn // nil if the socket has no file descriptor
	gathers atomic.Bool
	attempt attempt
	pieces  [1][]byte // for the attempt

	// answered says that the handshake has tried to write, as it does after all that is costly. It belongs to
	// the reader.
	answered bool

	mu      sync.Mutex
	held    *gathering // nil while there is nothing
	sending bool       // a flush that waits is under way, with what was held then
}

// gathering is a buffer for what a connection holds. An idle one has none.
type gathering struct{ records []byte }

var gatherings = sync.Pool{New: func() any { return new(gathering) }}

func (g *gathering) free() {
	if g != nil {
		g.records = g.records[:0]
		gatherings.Put(g)
	}
}

// maxHeld is more than a step of the writer takes once it is encrypted. Only a client that changes its keys
// all the time and reads nothing makes us hold more.
const maxHeld = 2 * writeStep

var errKeys = errors.New("client changes its keys without end")

// Write implements net.Conn for the library.
func (w *wire) Write(data []byte) (int, error) {
	if !w.gathers.Load() {
		w.answered = true
		return w.Conn.Write(data)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held == nil {
		w.held = gatherings.Get().(*gathering)
	}
	if len(w.held.records)+len(data) > maxHeld {
		return 0, errKeys
	}
	w.held.records = append(w.held.records, data...)
	return len(data), nil
}

// flushNow sends what the socket takes without waiting, and tells whether nothing is left.
func (w *wire) flushNow() (empty bool, err error) {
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
func (w *wire) flush() error {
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

// last sends what TLS says at the end, if the socket takes it. An error does not matter: the client may have
// gone already.
func (w *wire) last() {
	if w.raw == nil {
		_ = w.Conn.SetWriteDeadline(time.Now().Add(lastWait))
		_ = w.flush()
		return
	}
	_ = w.Conn.SetWriteDeadline(time.Time{}) // the library leaves one behind that has passed
	_, _ = w.flushNow()
}

// Close implements net.Conn for the library.
func (w *wire) Close() error {
	if w.gathers.Load() {
		w.last()
	}
	return w.Conn.Close()
}
