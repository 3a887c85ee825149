package tunnel

import (
	"context"
	"errors"
	"io"
	"math"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// dialed numbers the connections of this process, so that their addresses differ as ephemeral ports do.
var dialed atomic.Uint64

// For returns a function for kgo.Dialer that connects the embedding program as principal. The host of its
// connections is the name of this node, such as node-3.
func (d Dialer) For(principal string) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		port := strconv.FormatUint(dialed.Add(1)%math.MaxUint16+1, 10)
		who := Client{Principal: principal, Address: net.JoinHostPort(image.InsideOf(d.NodeID).Host, port)}
		socket, err := d.Dial(ctx, who, address)
		if err != nil {
			return nil, err
		}
		return resettingConn{socket}, nil
	}
}

// resettingConn reports the end of a connection as a TCP reset, after which franz-go retries. It takes an
// early end of file for a sign of missing TLS or SASL, and gives up.
type resettingConn struct{ net.Conn }

func (c resettingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	return n, c.asReset("read", err)
}

func (c resettingConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	return n, c.asReset("write", err)
}

func (c resettingConn) asReset(op string, err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) {
		return &net.OpError{Op: op, Addr: c.RemoteAddr(), Err: os.NewSyscallError(op, syscall.ECONNRESET)}
	}
	return err
}
