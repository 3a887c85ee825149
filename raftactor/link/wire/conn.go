package wire

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/raftactor/link/secret"
)

// MaxBulkConnections bounds the connections ForAppends from one node to another.
const MaxBulkConnections = 64

// BulkPreface begins a bulk connection in place of the preface of HTTP/2, and is as long.
const BulkPreface = secret.BulkPreface

// The uses of a bulk connection, in the Group of its Request.
const (
	ForAppends = iota // also for small messages
	ForCalls
)

const (
	// connBuffer is the size of a Conn's buffers. Larger bodies bypass them.
	connBuffer = 64 << 10
	// maxRead bounds a system call, during which the goroutine may be impossible to preempt.
	maxRead = 1 << 20
	// maxFirstFrame bounds what a peer may send before it has joined a session.
	maxFirstFrame = 256 << 10

	lengthBytes = 4
)

// Conn carries frames over a bulk connection. gRPC would copy each byte once at the sender and twice at the
// receiver; Conn writes entries from the sender's memory and reads them into their final place. One goroutine
// may receive while others send.
type Conn struct {
	// OnRead, if not nil, is called by the receiving goroutine whenever bytes have arrived.
	OnRead func()

	socket net.Conn
	in     *bufio.Reader
	limit  uint32 // of the next frame

	// sending holds a value during a write. Waiting for a mutex would stop the virtual time of testing/synctest.
	sending chan struct{}
	out     *bufio.Writer // nil for a rawio.VectorWriter
}

// NewConn returns the Conn of a socket whose handshakes and preface are done.
func NewConn(socket net.Conn) *Conn {
	c := &Conn{socket: socket, limit: maxFirstFrame, sending: make(chan struct{}, 1)}
	c.in = bufio.NewReaderSize(readFunc(c.read), connBuffer)
	if _, is := socket.(rawio.VectorWriter); !is {
		c.out = bufio.NewWriterSize(socket, connBuffer)
	}
	return c
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(memory []byte) (int, error) { return f(memory) }

func (c *Conn) read(memory []byte) (int, error) {
	n, err := c.socket.Read(memory[:min(len(memory), maxRead)])
	if n > 0 && c.OnRead != nil {
		c.OnRead()
	}
	return n, err
}

// SendMsg implements Sender. It takes a *Frame, and returns when the socket has accepted all of it.
func (c *Conn) SendMsg(message any) error {
	data, err := Codec{}.Marshal(message)
	if err != nil {
		return err
	}
	buffers := make(net.Buffers, 1, 1+len(data))
	buffers[0] = binary.BigEndian.AppendUint32(nil, uint32(data.Len()))
	for _, part := range data {
		buffers = append(buffers, part.ReadOnlyData())
	}
	c.sending <- struct{}{}
	defer func() { <-c.sending }()
	if c.out == nil {
		return c.socket.(rawio.VectorWriter).WriteVectors(buffers)
	}
	if _, err := buffers.WriteTo(c.out); err != nil {
		return err
	}
	return c.out.Flush()
}

// RecvMsg implements Receiver. It takes a *Frame, and returns io.EOF if the connection ends between frames.
func (c *Conn) RecvMsg(message any) error {
	var length [lengthBytes]byte
	if _, err := io.ReadFull(c.in, length[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > c.limit {
		return fmt.Errorf("frame of %d bytes is too large", size)
	}
	c.limit = MaxFrame
	return message.(*Frame).read(&source{from: c.in, rest: int(size)})
}
