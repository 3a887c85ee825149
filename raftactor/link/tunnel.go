package link

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

const (
	// tunnelWindow bounds the bytes that a peer sends ahead of a tunnel's reader.
	tunnelWindow = 2 << 20
	// tunnelTimeout bounds the wait for a peer to accept a tunnel, unless a handshake may take longer.
	tunnelTimeout = 10 * time.Second
)

// ErrNoTunnels says that Options.Transport has no tunnels. Calls still reach the peer.
var ErrNoTunnels = errors.New("the transport has no tunnels")

// Socket is the connection in which a tunnel ends on the node that accepts it.
type Socket interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// Tunnel connects socket to the socket that the node's server.Config.Tunnel returns for header. It blocks
// until the node has accepted, so actors must not call it; ctx bounds only that wait. Bytes are then copied
// both ways until the node ends its side or the link goes down, which closes socket.
//
// The error is ErrDown, ErrNoTunnels, ErrTimeout, a RemoteError, or a connection error. The socket stays
// open then.
func (p *Peers) Tunnel(ctx context.Context, node int32, header []byte, socket net.Conn) error {
	one := p.peer(node)
	if one == nil {
		return ErrDown
	}
	s := one.session.Load()
	switch {
	case s == nil:
		return ErrDown
	case p.HasTransport():
		return ErrNoTunnels
	}
	address, _ := one.address.Load().(string)
	conn, err := s.tunnels.acquire(p, address)
	if err != nil {
		return err
	}
	streamCtx, end := context.WithCancelCause(s.ctx)
	context.AfterFunc(streamCtx, func() { s.tunnels.release(conn) })
	ctx, cancel := context.WithTimeoutCause(ctx, max(tunnelTimeout, p.HandshakeTimeout()), ErrTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { end(context.Cause(ctx)) })()
	stream, err := conn.open(streamCtx, p.self.Hello(), header)
	switch status.Code(err) {
	case codes.OK:
		context.AfterFunc(streamCtx, func() { _ = socket.Close() }) // Nothing can be done about an error.
		// After a failed send the receiver still delivers what has arrived, and then learns of the end.
		go func() { _ = wire.SendBytes(stream, socket) }()
		go func() { end(wire.ReceiveBytes(socket, stream)) }()
		return nil
	case codes.Unavailable:
		s.tunnels.retire(conn)
	}
	if s.ctx.Err() != nil {
		err = ErrDown
	}
	end(nil)
	return cmp.Or(context.Cause(ctx), conn.explain(err))
}

// tunnelPool holds the connection that the tunnels of a session share, for as long as there are any. It is
// not the connection of the link, so Raft messages never queue behind the bytes of a tunnel.
type tunnelPool struct {
	mu      sync.Mutex
	current *tunnelConn
}

type tunnelConn struct {
	*connection
	users int // guarded by tunnelPool.mu
}

func (t *tunnelPool) acquire(p *Peers, address string) (*tunnelConn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == nil {
		conn, err := p.connect(address, tunnelWindow)
		if err != nil {
			return nil, err
		}
		t.current = &tunnelConn{connection: conn}
	}
	t.current.users++
	return t.current, nil
}

// retire makes further tunnels use a new connection, so that they do not wait for gRPC's backoff.
func (t *tunnelPool) retire(conn *tunnelConn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == conn {
		t.current = nil
	}
}

func (t *tunnelPool) release(conn *tunnelConn) {
	t.mu.Lock()
	conn.users--
	unused := conn.users == 0
	if unused && t.current == conn {
		t.current = nil
	}
	t.mu.Unlock()
	if unused {
		_ = conn.Close() // It fails only if it is closed already.
	}
}

// open starts a Tunnel stream and waits for the peer to accept it.
func (c *tunnelConn) open(ctx context.Context, hello Hello, header []byte) (grpc.ClientStream, error) {
	stream, err := c.NewStream(ctx, &wire.TunnelStream, wire.TunnelMethod)
	if err != nil {
		return nil, err
	}
	request := wire.Frame{Items: c.seal(wire.Item{Kind: wire.Request, Hello: &hello, Body: header})}
	if err := stream.SendMsg(&request); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	var answer wire.Frame
	switch err := stream.RecvMsg(&answer); {
	case err != nil:
		return nil, err
	case len(answer.Items) == 1 && answer.Items[0].Kind == wire.Chunk:
		return stream, nil
	case len(answer.Items) == 1 && answer.Items[0].Kind == wire.Refuse:
		return nil, RemoteError{Text: answer.Items[0].Text}
	}
	return nil, errors.New("unexpected answer from the peer to a request for a tunnel")
}
