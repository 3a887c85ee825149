package chroniktest

import (
	"context"
	"encoding/binary"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
)

// nodeNetwork is the network of one run of a node. It tracks the connections of clients.
type nodeNetwork struct {
	*memnet.Host
	raft string // where the other nodes connect to
	tcp  bool   // clients connect over the loopback interface

	// registry is the address of the schema registry. Its connections do not count as leaked clients, since
	// HTTP clients keep idle ones open.
	registry string

	clientConns *clientConns
}

// Listen implements broker.Network.
func (w *nodeNetwork) Listen(ctx context.Context, network, at string) (net.Listener, error) {
	listen := w.Host.Listen
	if w.tcp && at != w.raft {
		listen = loopback{}.Listen
	}
	listener, err := listen(ctx, network, at)
	if err != nil || at == w.raft || at == w.registry {
		return listener, err
	}
	return &clientListener{listener, w.clientConns}, nil
}

// loopback is the network of the operating system, for the option TCP.
type loopback struct{}

// Listen implements broker.Network.
func (loopback) Listen(ctx context.Context, network, at string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, network, at)
}

// DialContext implements broker.Network.
func (loopback) DialContext(ctx context.Context, network, at string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, at)
}

// clientListener accepts the connections of clients.
type clientListener struct {
	net.Listener
	clientConns *clientConns
}

// Accept implements net.Listener.
func (l *clientListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if host, _, _ := net.SplitHostPort(conn.RemoteAddr().String()); isProcessHost(host) {
		return conn, nil
	}
	return &socket{conn, l.clientConns.enter()}, nil
}

// isProcessHost reports whether a host runs a program of Broker.Go or Broker.Embed. The kill of a process
// closes its connections, so they cannot leak, and a node may need a while to notice that during a request.
func isProcessHost(host string) bool {
	return strings.HasPrefix(host, programHostPrefix) || strings.HasPrefix(host, "node-")
}

// socket is the node's end of a client connection.
type socket struct {
	net.Conn
	clientConn *clientConn
}

// Read implements net.Conn.
func (s *socket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	s.clientConn.sniffClientID(p[:n])
	return n, err
}

// CloseWrite ends this side's direction.
func (s *socket) CloseWrite() error {
	return s.Conn.(interface{ CloseWrite() error }).CloseWrite() // those of memnet and TCP have it
}

// NetConn returns the wrapped connection, so that the node can reset it.
func (s *socket) NetConn() net.Conn { return s.Conn }

// Close implements net.Conn.
func (s *socket) Close() error {
	s.clientConn.leave()
	return s.Conn.Close()
}

// clientConns tracks the client connections of all nodes.
type clientConns struct {
	mu   sync.Mutex
	here map[*clientConn]struct{}
	left chan struct{} // closed and replaced whenever one leaves
}

// clientConn is one client connection.
type clientConn struct {
	all   *clientConns
	head  []byte // the beginning of its first request, until the name is known
	name  string // the client id
	known bool
}

func newClientConns() *clientConns {
	return &clientConns{here: make(map[*clientConn]struct{}), left: make(chan struct{})}
}

func (g *clientConns) enter() *clientConn {
	g.mu.Lock()
	defer g.mu.Unlock()
	one := &clientConn{all: g}
	g.here[one] = struct{}{}
	return one
}

func (g *clientConn) leave() {
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	if _, here := g.all.here[g]; here {
		delete(g.all.here, g)
		close(g.all.left)
		g.all.left = make(chan struct{})
	}
}

// Offsets in the header of a request: the size, key, version and correlation id come before the client id.
const (
	nameAt    = 4 + 2 + 2 + 4
	nameStart = nameAt + 2
	// longestName bounds the client ids that are reported. A greater length is taken for another protocol.
	longestName = 249
)

// sniffClientID extracts the client id from the first request.
func (g *clientConn) sniffClientID(p []byte) {
	if g.known || len(p) == 0 { // only the connection's reader gets here
		return
	}
	g.head = append(g.head, p[:min(len(p), nameStart+longestName)]...)
	if len(g.head) < nameStart {
		return
	}
	length := int(int16(binary.BigEndian.Uint16(g.head[nameAt:])))
	if length > 0 && length <= longestName && len(g.head) < nameStart+length {
		return
	}
	g.all.mu.Lock()
	defer g.all.mu.Unlock()
	if length > 0 && length <= longestName {
		g.name = string(g.head[nameStart : nameStart+length])
	}
	g.known, g.head = true, nil
}

// await waits for all connections to close. After the timeout it returns the number of open connections by
// client id.
func (g *clientConns) await(timeout time.Duration) map[string]int {
	late := time.NewTimer(timeout)
	defer late.Stop()
	for {
		g.mu.Lock()
		still := make(map[string]int)
		for one := range g.here {
			still[one.name]++
		}
		left := g.left
		g.mu.Unlock()
		if len(still) == 0 {
			return nil
		}
		select {
		case <-left:
		case <-late.C:
			return still
		}
	}
}
