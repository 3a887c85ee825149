package conn

import (
	"context"
	"errors"
	"net"

	"github.com/chronik-go/chronik/internal/slotpool"
)

// handshakeSlot has the expensive part of a TLS handshake run in a slot: from the arrival of the ClientHello
// to the answer, which needs a key exchange and a signature. The slot is never held during a wait for the
// client. Only the reader uses it.
type handshakeSlot struct {
	pool   *slotpool.Pool
	until  context.Context
	ticket *slotpool.Ticket
}

// Read implements net.Conn for the library. A client that has left during the wait for its slot costs
// nothing more.
func (w *tlsTransport) Read(data []byte) (int, error) {
	slot := w.slot
	if slot == nil {
		return w.Conn.Read(data)
	}
	slot.ticket.Release()
	n, err := w.Conn.Read(data)
	if err != nil || n == len(data) { // The rest of a large hello follows at once.
		return n, err
	}
	slot.ticket, err = slot.pool.Await(slot.until, HostOf(w.RemoteAddr()))
	if errors.Is(err, context.DeadlineExceeded) {
		return 0, errTooManyHandshakes
	}
	if err != nil || peerClosed(w.raw) {
		return 0, net.ErrClosed
	}
	return n, nil
}

// leaveSlot frees the slot for good.
func (w *tlsTransport) leaveSlot() {
	if w.slot != nil {
		w.slot.ticket.Release()
		w.slot = nil
	}
}
