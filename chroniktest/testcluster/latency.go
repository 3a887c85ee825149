package testcluster

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/vfs"
)

// WithLatency returns a network in memory in which each dial and each read from a connection takes latency.
// In virtual time a request would otherwise be over in the instant in which it began.
func WithLatency(memory broker.Network, latency time.Duration) broker.Network {
	return delayedNetwork{memory, latency}
}

type delayedNetwork struct {
	memory  broker.Network
	latency time.Duration
}

// Listen implements broker.Network.
func (n delayedNetwork) Listen(ctx context.Context, kind, address string) (net.Listener, error) {
	listener, err := n.memory.Listen(ctx, kind, address)
	if err != nil {
		return nil, err
	}
	return delayedListener{listener, n.latency}, nil
}

// DialContext implements broker.Network.
func (n delayedNetwork) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	time.Sleep(n.latency)
	conn, err := n.memory.DialContext(ctx, kind, address)
	if err != nil {
		return nil, err
	}
	return newDelayedConn(conn, n.latency), nil
}

type delayedListener struct {
	net.Listener
	latency time.Duration
}

// Accept implements net.Listener.
func (l delayedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newDelayedConn(conn, l.latency), nil
}

// delayedConn delays the reader and not the writer, which may hold a mutex. A failed write ends the delays,
// because gRPC then holds a mutex until the reader has seen the failure too.
type delayedConn struct {
	net.Conn
	latency time.Duration
	intact  context.Context
	fail    context.CancelFunc
}

func newDelayedConn(conn net.Conn, latency time.Duration) delayedConn {
	intact, fail := context.WithCancel(context.Background())
	return delayedConn{conn, latency, intact, fail}
}

// Write implements net.Conn.
func (c delayedConn) Write(from []byte) (int, error) {
	n, err := c.Conn.Write(from)
	if err != nil {
		c.fail()
	}
	return n, err
}

// Read implements net.Conn.
func (c delayedConn) Read(into []byte) (int, error) {
	n, err := c.Conn.Read(into)
	_ = backoff.Sleep(c.intact, c.latency) // The result of the read counts either way.
	return n, err
}

// NetConn returns the wrapped connection, which a fault on a request resets.
func (c delayedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite ends this side's direction, as a TCP connection can.
func (c delayedConn) CloseWrite() error {
	return c.Conn.(interface{ CloseWrite() error }).CloseWrite()
}

// IsWALSync reports whether an operation is an fsync of the WAL. Only those can be delayed in virtual time:
// other files are synced under mutexes, where a delay would stop the clock.
func IsWALSync(op vfs.Op) bool {
	return op.Kind == vfs.OpSync && filepath.Base(filepath.Dir(op.Name)) == "wal" &&
		filepath.Ext(op.Name) != ".tmp"
}
