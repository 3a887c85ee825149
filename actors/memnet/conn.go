package memnet

import (
	"net"
	"time"
)

// conn is one end of a connection.
type conn struct {
	in, out       *stream
	local, remote address
	leave         func() // is called by Close; may be nil
}

// Pipe returns both ends of a buffered in-memory connection, without a Network or a listener. from is the
// client's address, and to is the server's.
func Pipe(from, to string) (client, server net.Conn) { return pipe(address(from), address(to)) }

// pipe returns the two ends of a new connection.
func pipe(from, to address) (client, server *conn) {
	there, back := newStream(), newStream()
	one := &conn{in: back, out: there, local: from, remote: to}
	other := &conn{in: there, out: back, local: to, remote: from}
	return one, other
}

// Read implements net.Conn.
func (c *conn) Read(to []byte) (int, error) { return c.in.read(to) }

// Write implements net.Conn.
func (c *conn) Write(from []byte) (int, error) { return c.out.write(from) }

// CloseWrite half-closes the connection, like net.TCPConn.CloseWrite.
func (c *conn) CloseWrite() error {
	c.out.end()
	return nil
}

// Close implements net.Conn. The other end can still read everything written before.
func (c *conn) Close() error {
	c.out.end()
	c.in.abandon()
	if c.leave != nil {
		c.leave()
	}
	return nil
}

// Reset makes the other end read ECONNRESET in place of io.EOF, once this end is closed.
func (c *conn) Reset() { c.out.change(func() { c.out.reset = true }) }

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(at time.Time) error {
	c.in.readers.setDeadline(at)
	c.out.writers.setDeadline(at)
	return nil
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(at time.Time) error {
	c.in.readers.setDeadline(at)
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(at time.Time) error {
	c.out.writers.setDeadline(at)
	return nil
}
