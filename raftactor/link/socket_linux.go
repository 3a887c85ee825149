package link

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket is a TCP connection that reads and writes with rawIO.
type socket struct {
	*net.TCPConn
	raw syscall.RawConn
}

// WithRawIO returns a connection that reads and writes with raw system calls, which use less CPU on an idle
// node. A connection that is not TCP is returned unchanged.
func WithRawIO(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c // it is closed already, and says so when it is used
	}
	return &socket{tcp, raw}
}

// rawIO calls unix.SYS_READ or unix.SYS_WRITE on a non-blocking file without notifying the Go scheduler. In
// an idle process an ordinary system call wakes the runtime's monitor thread, which is a sixth of the cost of
// idle links. rawIO returns EAGAIN if the call would block.
func rawIO(call, file uintptr, memory []byte) (int, error) {
	for {
		start := unsafe.Pointer(unsafe.SliceData(memory))
		switch n, _, err := unix.RawSyscall(call, file, uintptr(start), uintptr(len(memory))); err {
		case 0:
			return int(n), nil
		case unix.EINTR:
		default:
			return 0, err
		}
	}
}

// Read implements net.Conn.
func (s *socket) Read(memory []byte) (n int, err error) {
	waitErr := s.raw.Read(func(file uintptr) bool {
		n, err = rawIO(unix.SYS_READ, file, memory)
		return err != unix.EAGAIN
	})
	switch {
	case waitErr != nil:
		return 0, waitErr
	case err != nil:
		return 0, os.NewSyscallError("read", err)
	case n == 0 && len(memory) > 0:
		return 0, io.EOF
	}
	return n, nil
}

// WriteVectors implements wire.VectorWriter.
func (s *socket) WriteVectors(buffers net.Buffers) error {
	_, err := buffers.WriteTo(s.TCPConn)
	return err
}

// Write implements net.Conn.
func (s *socket) Write(memory []byte) (written int, err error) {
	waitErr := s.raw.Write(func(file uintptr) bool {
		for err = nil; written < len(memory) && err == nil; {
			var n int
			n, err = rawIO(unix.SYS_WRITE, file, memory[written:])
			written += n
		}
		return err != unix.EAGAIN
	})
	if waitErr != nil {
		return written, waitErr
	}
	return written, os.NewSyscallError("write", err)
}
