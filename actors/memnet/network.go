package memnet

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"syscall"
)

// Network is an in-memory network with its own address space. Create one with New. It is safe for concurrent
// use.
type Network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	lastPort  int // of a listener
	dialled   int
	topology  topology
}

// New returns a network without listeners.
func New() *Network {
	return &Network{listeners: make(map[string]*listener), lastPort: firstPort, topology: newTopology()}
}

// The range of ephemeral ports, from which port 0 gets one.
const (
	firstPort = 40_000
	finalPort = 65_535
)

// backlog bounds the connections that wait for Accept. Further dials block.
const backlog = 128

// address is the HOST:PORT of one end.
type address string

// Network implements net.Addr.
func (address) Network() string { return "memory" }

// String implements net.Addr.
func (a address) String() string { return string(a) }

// Listen opens a listener at the address HOST:PORT. Port 0 picks a free port. It fails with EADDRINUSE if
// the address is taken. The context and the network name are ignored.
func (n *Network) Listen(_ context.Context, _, at string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(at)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "memory", Addr: address(at), Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if port == "0" {
		if at = n.free(host); at == "" {
			err := syscall.EADDRINUSE
			return nil, &net.OpError{Op: "listen", Net: "memory", Addr: address(host + ":0"), Err: err}
		}
	}
	if n.listeners[at] != nil {
		return nil, &net.OpError{Op: "listen", Net: "memory", Addr: address(at), Err: syscall.EADDRINUSE}
	}
	l := &listener{
		network: n, at: address(at), waiting: make(chan net.Conn, backlog), closed: make(chan struct{}),
	}
	n.listeners[at] = l
	return l, nil
}

// free returns an unused address of the host, "" if there is none.
func (n *Network) free(host string) string {
	for range finalPort - firstPort {
		if n.lastPort++; n.lastPort > finalPort {
			n.lastPort = firstPort + 1
		}
		at := net.JoinHostPort(host, strconv.Itoa(n.lastPort))
		if n.listeners[at] == nil {
			return at
		}
	}
	return ""
}

// DialContext connects to the listener at an address, or fails with ECONNREFUSED. It has the signature of
// kgo.Dialer and net.Dialer.
func (n *Network) DialContext(ctx context.Context, _, at string) (net.Conn, error) {
	return n.dial(ctx, "", at)
}

// dial connects from the given host, or from no host if it is empty.
func (n *Network) dial(ctx context.Context, host, at string) (net.Conn, error) {
	to, _, _ := net.SplitHostPort(at) // a malformed address has no listener
	if err := n.reach(ctx, host, to); err != nil {
		return nil, fmt.Errorf("dial %s: %w", at, err)
	}
	n.mu.Lock()
	l := n.listeners[at]
	n.dialled++
	from := address(net.JoinHostPort(cmp.Or(host, "memory"), strconv.Itoa(n.dialled)))
	n.mu.Unlock()
	refused := &net.OpError{Op: "dial", Net: "memory", Addr: address(at), Err: syscall.ECONNREFUSED}
	if l == nil {
		return nil, refused
	}
	ours, theirs := pipe(from, l.at)
	n.enter(host, to, ours, theirs)
	var failure error = refused
	select {
	case <-l.closed:
	case l.waiting <- theirs:
		if !l.orphaned() {
			return ours, nil
		}
	case <-ctx.Done():
		failure = fmt.Errorf("dial %s: %w", at, ctx.Err())
	}
	_, _ = ours.Close(), theirs.Close() // they were not used yet
	return nil, failure
}

// listener hands out connections that were dialled.
type listener struct {
	network *Network
	at      address
	waiting chan net.Conn
	once    sync.Once
	closed  chan struct{}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case <-l.closed:
		return nil, net.ErrClosed
	default:
	}
	select {
	case conn := <-l.waiting:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.at }

// Close frees the address and closes the connections that were not accepted.
func (l *listener) Close() error {
	l.once.Do(func() {
		l.network.mu.Lock()
		delete(l.network.listeners, string(l.at))
		l.network.mu.Unlock()
		close(l.closed)
		l.orphaned()
	})
	return nil
}

// orphaned closes the connections that wait at a closed listener. It is called by Close and after every dial,
// so that a connection that came too late is not forgotten.
func (l *listener) orphaned() bool {
	select {
	case <-l.closed:
	default:
		return false
	}
	for {
		select {
		case conn := <-l.waiting:
			_ = conn.Close() // it was not accepted
		default:
			return true
		}
	}
}
