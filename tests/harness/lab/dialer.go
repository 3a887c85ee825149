package lab

import (
	"context"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// reconnectBackoff is how long a client avoids a node that did not respond.
const reconnectBackoff = 250 * time.Millisecond

// dialer opens the connections of one client. The kernel of a frozen node accepts connections, but no
// response follows. Like the Java client (reconnect.backoff.ms), the dialer then treats the node as refusing
// connections for a while. Otherwise franz-go would reconnect and time out for each queued request in turn,
// which delays a Metadata request at the end of the queue.
type dialer struct {
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	mu    sync.Mutex
	alone map[string]time.Time // by address: until when
}

func (d *dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	d.mu.Lock()
	wait := time.Until(d.alone[address])
	d.mu.Unlock()
	if wait > 0 {
		return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	conn, err := d.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &connection{Conn: conn, dialer: d, address: address}, nil
}

// connection tracks whether it has received any data.
type connection struct {
	net.Conn
	dialer  *dialer
	address string
	heard   atomic.Bool
}

func (c *connection) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.heard.Store(true)
	}
	return n, err
}

func (c *connection) Close() error {
	if !c.heard.Load() {
		c.dialer.mu.Lock()
		c.dialer.alone[c.address] = time.Now().Add(reconnectBackoff)
		c.dialer.mu.Unlock()
	}
	return c.Conn.Close()
}
