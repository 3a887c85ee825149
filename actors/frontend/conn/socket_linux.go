package conn

import (
	"fmt"
	"io"
	"net"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// send writes the large pieces of a region to the socket with sendfile. net.TCPConn.ReadFrom would do it too,
// but from the file's own position, which readers share; here the offset is explicit.
func (f *flush) send(r *partitionlog.Region) error {
	if f.raw == nil {
		return f.copyFile(r, 0, r.Length)
	}
	for offset := int64(0); offset < r.Length; {
		var err error
		file, position, size, ok := r.Piece(offset)
		if ok && !f.stale() {
			size, err = f.sendFile(file, position, size)
		} else {
			err = f.copyFile(r, offset, offset+size)
		}
		if err != nil {
			return err
		}
		offset += size
	}
	return nil
}

// sendFile sends size bytes of a file from a position, or fewer if the reply becomes stale.
func (f *flush) sendFile(file uintptr, at, size int64) (sent int64, err error) {
	if err := f.step(); err != nil {
		return 0, err
	}
	for sent < size && !f.stale() {
		if err := f.setDeadline(); err != nil {
			return sent, err
		}
		n, err := f.sendPart(int(file), at+sent, int(min(size-sent, fileStep)))
		if err != nil {
			return sent, err
		}
		f.metrics.bytesOut.Add(float64(n))
		sent += int64(n)
	}
	return sent, nil
}

// sendPart sends up to most bytes of file from position at. Without an error, it sends at least one byte,
// unless the reply has become stale during the wait for the socket.
func (f *flush) sendPart(file int, at int64, most int) (n int, err error) {
	waitErr := f.raw.Write(func(socket uintptr) bool {
		for !f.stale() {
			offset := at
			n, err = unix.Sendfile(int(socket), file, &offset, most)
			if err != unix.EINTR {
				return err != unix.EAGAIN
			}
		}
		n, err = 0, nil
		return true
	})
	switch {
	case waitErr != nil:
		return 0, waitErr
	case err == unix.EIO:
		return 0, fmt.Errorf("%w: sendfile: %w", errReadSegment, err)
	case err != nil:
		return 0, fmt.Errorf("sendfile: %w", err)
	case n == 0 && !f.stale():
		return 0, fmt.Errorf("%w: it ends before %d: %w", errReadSegment, at, io.ErrUnexpectedEOF)
	}
	return n, nil
}

// descriptor returns the file descriptor of a socket, nil if it has none.
func descriptor(socket net.Conn) syscall.RawConn {
	if plain, ok := socket.(syscall.Conn); ok {
		if raw, err := plain.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// peerClosed reports whether the client has closed its side of a connection, without reading from it. It
// returns false for a socket without a file descriptor.
func peerClosed(socket syscall.RawConn) (left bool) {
	if socket == nil {
		return false
	}
	err := socket.Control(func(fd uintptr) {
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		left = err == nil && info.State != unix.BPF_TCP_ESTABLISHED
	})
	return left || err != nil // it was closed here
}

// attempt is a non-blocking write. It belongs to a connection and is reused, since otherwise every reply
// would allocate the function that the socket's lock calls.
type attempt struct {
	buffers [][]byte
	n       int
	err     error
	call    func(socket uintptr) bool
}

func (a *attempt) write(socket uintptr) bool {
	a.n, a.err = rawio.Writev(socket, a.buffers)
	return true
}

// try writes as much of the buffers as the socket takes at once.
func (a *attempt) try(socket syscall.RawConn, buffers [][]byte) (n int, err error) {
	if a.call == nil {
		a.call = a.write
	}
	a.buffers = buffers
	waitErr := socket.Write(a.call)
	a.buffers = nil
	n, err = a.n, a.err
	switch {
	case waitErr != nil:
		return 0, waitErr
	case err == unix.EAGAIN:
		return n, nil
	}
	return n, err
}
