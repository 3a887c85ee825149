package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// tcpKeepAlive finds a peer whose machine went away during catch-up. Links have pings of their own.
var tcpKeepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: time.Second, Count: 5}

// minConnectTimeout is gRPC's own limit for a handshake, which a large Options.Silence has to extend.
const minConnectTimeout = 20 * time.Second

// ioBuffer is the most that a connection reads or writes in one system call.
const ioBuffer = 128 << 10

// endpoint says how to reach a peer. All connections of a link share one, so they present the same
// certificate even while it is rotated.
type endpoint struct {
	address string
	options *Options
	tls     *tls.Config   // nil until the first socket is open, and without Options.TLS
	timeout time.Duration // of the shared-secret handshake, unless the caller's context ends first
}

// connection is a connection to a peer that can be closed without delay.
type connection struct {
	*grpc.ClientConn // nil for a bulk connection
	endpoint

	socket atomic.Pointer[net.Conn] // nil: there is none yet
	key    atomic.Pointer[[]byte]   // HMAC key for the hellos; nil without a peer secret
	reason atomic.Pointer[error]    // why authentication failed, or nil

	answered *atomic.Bool // If it is not nil, it is set when the peer has sent bytes.
}

// seal appends an HMAC to items if the connection was authenticated with a secret.
func (c *connection) seal(items ...wire.Item) []wire.Item {
	if key := c.key.Load(); key != nil {
		return wire.Seal(*key, wire.Dialler, items)
	}
	return items
}

// unseal verifies and removes the HMAC of the peer's items.
func (c *connection) unseal(items []wire.Item) ([]wire.Item, error) {
	if key := c.key.Load(); key != nil {
		return wire.Unseal(*key, wire.Listener, items)
	}
	return items, nil
}

// explain returns the cause of an error on the first stream. A failed authentication becomes a refusal.
func (c *connection) explain(err error) error {
	if reason := c.reason.Load(); reason != nil {
		return refusal{error: *reason}
	}
	if status.Code(err) == secret.Unauthenticated {
		return refusal{error: plain(err)}
	}
	return plain(err)
}

// Close closes the socket first and then the gRPC connection. gRPC alone would send GOAWAY, and block for
// five seconds if the peer is frozen or partitioned and the socket buffer is full.
func (c *connection) Close() error {
	c.closeSocket()
	return c.ClientConn.Close()
}

func (c *connection) closeSocket() {
	if socket := c.socket.Load(); socket != nil {
		_ = (*socket).Close() // It fails only if it is closed already.
	}
}

// dial returns an authenticated socket. It tries TLS, the secret and neither in this order, as far as the
// options allow them. It goes on to the next only if the peer does not speak the protocol, and never after a
// certificate or a secret was refused.
func (c *connection) dial(ctx context.Context) (net.Conn, error) {
	c.key.Store(nil)
	socket, err := c.open(ctx)
	if err == nil && c.options.TLS != nil {
		if socket, err = c.encrypt(ctx, socket); !lacksTLS(err) || !c.options.AllowPlaintext {
			return socket, err
		}
		socket, err = c.open(ctx)
	}
	if err != nil || !c.options.Secret.IsSet() {
		return socket, err
	}
	return c.authenticate(ctx, socket)
}

// open dials a socket, and stores it for Close.
func (c *connection) open(ctx context.Context) (net.Conn, error) {
	dial := c.options.Dial
	if dial == nil {
		dial = (&net.Dialer{KeepAliveConfig: tcpKeepAlive}).DialContext
	}
	socket, err := dial(ctx, "tcp", c.address)
	if err != nil {
		return nil, err
	}
	if socket = rawio.Wrap(socket); c.answered != nil {
		socket = observedSocket{socket, c.answered}
	}
	c.socket.Store(&socket)
	return socket, nil
}

// encrypt runs the TLS handshake on a new socket, which it closes after an error.
func (c *connection) encrypt(ctx context.Context, socket net.Conn) (_ net.Conn, err error) {
	if c.tls == nil {
		if c.tls, err = newestOf(c.options.TLS, socket); err != nil {
			c.closeSocket()
			return nil, err
		}
	}
	socket, _, err = credentials.NewTLS(c.tls).ClientHandshake(ctx, c.address, socket)
	return socket, err
}

// lacksTLS reports whether a handshake has failed as it does with a peer without TLS, which answers with
// other bytes or hangs up. A peer with TLS sends an alert if it refuses.
func lacksTLS(err error) bool {
	_, foreign := errors.AsType[tls.RecordHeaderError](err)
	return foreign || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE)
}

// authenticate runs the shared-secret handshake on a new socket. A peer without a secret does not understand
// it and disconnects. If such peers are allowed, it is dialled again without the handshake.
func (c *connection) authenticate(ctx context.Context, socket net.Conn) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { _ = socket.Close() }) // aborts the handshake
	defer stop()
	key, err := c.options.Secret.Dial(socket, c.timeout)
	if err == nil {
		c.key.Store(&key)
		return socket, nil
	}
	_ = socket.Close() // it is of no use
	none := errors.Is(err, secret.ErrNone)
	if none && c.options.Secret.IsOpen() {
		return c.open(ctx)
	}
	if none || errors.Is(err, secret.ErrOther) || errors.Is(err, secret.ErrUnproven) ||
		errors.Is(err, secret.ErrTLSOnly) {
		err = fmt.Errorf("the node at %s %w", c.address, err)
		c.reason.Store(&err)
	}
	return nil, err
}

// connect returns a gRPC connection that dials when its first stream is opened. It is used for one attempt
// only, because links have their own backoff. window bounds the unread bytes of each stream.
func (p *Peers) connect(address string, window int32) (*connection, error) {
	c := &connection{endpoint: endpoint{address: address, options: &p.options, timeout: p.HandshakeTimeout()}}
	var err error
	c.ClientConn, err = grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(insecure.NewCredentials()), // dial has done the handshakes.
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return c.dial(ctx) }),
		grpc.WithDefaultCallOptions(
			grpc.ForceCodecV2(wire.Codec{}),
			grpc.MaxCallRecvMsgSize(wire.MaxFrame), grpc.MaxCallSendMsgSize(wire.MaxFrame),
		),
		grpc.WithInitialWindowSize(window), grpc.WithInitialConnWindowSize(wire.Window),
		grpc.WithReadBufferSize(ioBuffer), grpc.WithWriteBufferSize(ioBuffer),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.DefaultConfig, MinConnectTimeout: max(minConnectTimeout, c.timeout),
		}),
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithNoProxy(), grpc.WithIdleTimeout(0),
	)
	return c, err
}

// newestOf returns the TLS configuration with the current certificates, which may have been rotated.
// crypto/tls calls GetConfigForClient only on the server side. That function may close the socket later, if
// the peer's certificate is revoked.
func newestOf(config *tls.Config, socket net.Conn) (*tls.Config, error) {
	if config.GetConfigForClient == nil {
		return config, nil
	}
	newest, err := config.GetConfigForClient(&tls.ClientHelloInfo{Conn: socket})
	if newest == nil {
		newest = config
	}
	return newest, err
}

// plain strips the gRPC status code from an error and keeps its message.
func plain(err error) error {
	if s, ok := status.FromError(err); ok && s != nil {
		return errors.New(s.Message())
	}
	return err
}
