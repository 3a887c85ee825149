package rawio

import (
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// conn is a TCP connection that uses Read and Writev. The state of a call is in its fields, because a closure
// for each call would be allocated.
type conn struct {
	*net.TCPConn
	raw syscall.RawConn

	reading struct {
		try    func(file uintptr) bool
		memory []byte
		n      int
		err    error
	}
	writing struct {
		try  func(file uintptr) bool
		one  [1][]byte
		rest net.Buffers
		n    int
		err  error
	}
}

// Wrap returns a connection that reads and writes without telling the runtime, and is a VectorWriter. It
// takes one read and one write at a time. A connection that is not TCP is returned unchanged.
func Wrap(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c // It is closed already, and says so when it is used.
	}
	wrapped := &conn{TCPConn: tcp, raw: raw}
	wrapped.reading.try, wrapped.writing.try = wrapped.tryRead, wrapped.tryWrite
	return wrapped
}

// Read implements net.Conn.
func (c *conn) Read(memory []byte) (int, error) {
	r := &c.reading
	r.memory = memory
	err := c.raw.Read(r.try)
	switch r.memory = nil; {
	case err != nil:
		return 0, err
	case r.err != nil:
		return 0, c.failure("read", r.err)
	case r.n == 0 && len(memory) > 0:
		return 0, io.EOF
	}
	return r.n, nil
}

func (c *conn) tryRead(file uintptr) (isDone bool) {
	r := &c.reading
	r.n, r.err = Read(file, r.memory)
	return r.err != unix.EAGAIN
}

// Write implements net.Conn.
func (c *conn) Write(memory []byte) (int, error) {
	w := &c.writing
	w.one[0] = memory
	err := c.WriteVectors(w.one[:])
	w.one[0] = nil
	return w.n, err
}

// WriteVectors implements VectorWriter.
func (c *conn) WriteVectors(buffers net.Buffers) error {
	w := &c.writing
	w.rest, w.n, w.err = buffers, 0, nil
	err := c.raw.Write(w.try)
	if w.rest = nil; err == nil && w.err != nil {
		return c.failure("write", w.err)
	}
	return err
}

func (c *conn) tryWrite(file uintptr) (isDone bool) {
	w := &c.writing
	for w.err = nil; len(w.rest) > 0 && w.err == nil; {
		var n int
		n, w.err = Writev(file, w.rest)
		for w.n += n; len(w.rest) > 0 && n >= len(w.rest[0]); w.rest = w.rest[1:] {
			n -= len(w.rest[0])
		}
		if n > 0 {
			w.rest[0] = w.rest[0][n:]
		}
	}
	return w.err != unix.EAGAIN
}

// failure returns the error that package net would.
func (c *conn) failure(call string, cause error) error {
	return &net.OpError{
		Op: call, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError(call, cause),
	}
}
