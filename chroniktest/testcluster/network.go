package testcluster

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/broker"
)

// TrackedNetwork is the network of one process. It tracks the sockets, so that a kill can close them.
type TrackedNetwork struct {
	broker.Network
	closed atomic.Bool
	open   sync.Map // The keys are the listeners and connections.
}

// Listen implements broker.Network.
func (w *TrackedNetwork) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	listener, err := w.Network.Listen(ctx, network, address)
	if err != nil {
		return nil, err
	}
	tracked := &trackedListener{listener, w}
	return tracked, w.track(tracked)
}

// DialContext implements broker.Network.
func (w *TrackedNetwork) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return w.trackConn(w.Network.DialContext(ctx, network, address))
}

func (w *TrackedNetwork) trackConn(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	tracked := &trackedConn{conn, w}
	return tracked, w.track(tracked)
}

// track stores the socket before it checks closed, and CloseAll works in the opposite order. So at least one
// of them closes a socket that is opened during a kill.
func (w *TrackedNetwork) track(socket io.Closer) error {
	w.open.Store(socket, nil)
	if w.closed.Load() {
		_ = socket.Close() // It was not used yet.
		return net.ErrClosed
	}
	return nil
}

// CloseAll closes everything at once, as the kernel does for a killed process.
func (w *TrackedNetwork) CloseAll() {
	w.closed.Store(true)
	for socket := range w.open.Range {
		_ = socket.(io.Closer).Close() // The node may have closed it at the same time.
	}
}

type trackedListener struct {
	net.Listener
	network *TrackedNetwork
}

// Accept implements net.Listener.
func (l *trackedListener) Accept() (net.Conn, error) { return l.network.trackConn(l.Listener.Accept()) }

// Close implements net.Listener.
func (l *trackedListener) Close() error {
	l.network.open.Delete(l)
	return l.Listener.Close()
}

type trackedConn struct {
	net.Conn
	network *TrackedNetwork
}

// CloseWrite ends this side's direction, which the connections of both memnet and TCP can do.
func (c *trackedConn) CloseWrite() error {
	return c.Conn.(interface{ CloseWrite() error }).CloseWrite()
}

// NetConn returns the wrapped connection, so that the node can reset it.
func (c *trackedConn) NetConn() net.Conn { return c.Conn }

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.network.open.Delete(c)
	return c.Conn.Close()
}
