package relay

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"sync"
	"time"
)

// Tap sees the Kafka frames of one connection, without their sizes. Request and Response run on different
// goroutines, and may block. They return the frame to pass on, or nil to close the connection.
type Tap interface {
	Request(frame []byte) []byte
	Response(frame []byte) []byte
	// NotKafka hears of a client whose bytes are no frame, such as the beginning of a TLS handshake.
	NotKafka()
}

const (
	// chunkBytes is the most that one read takes. A read below smallBytes is copied, so that the small messages
	// on a cut link do not each hold a whole buffer.
	chunkBytes, smallBytes = 256 << 10, 4 << 10
	// maxFrameBytes is above the broker's limits of requests and responses.
	maxFrameBytes = 256 << 20
)

var buffers = sync.Pool{New: func() any { return new([chunkBytes]byte) }}

type chunk struct {
	bytes  []byte
	buffer *[chunkBytes]byte // is nil unless bytes is a part of a pooled buffer
	due    time.Time
}

// reader returns the next chunk, or false at the end of the connection.
type reader func() (chunk, bool)

func readBytes(from io.Reader) reader {
	return func() (chunk, bool) {
		buffer := buffers.Get().(*[chunkBytes]byte)
		size, err := from.Read(buffer[:])
		if size < smallBytes {
			defer buffers.Put(buffer)
			return chunk{bytes: bytes.Clone(buffer[:size])}, err == nil
		}
		return chunk{bytes: buffer[:size], buffer: buffer}, err == nil
	}
}

func readFrames(connection io.Reader, inspect func([]byte) []byte, notKafka func()) reader {
	from := bufio.NewReader(connection)
	return func() (chunk, bool) {
		var size uint32
		if binary.Read(from, binary.BigEndian, &size) != nil {
			return chunk{}, false
		}
		if size > maxFrameBytes {
			if notKafka != nil {
				notKafka()
			}
			return chunk{}, false
		}
		frame, err := io.ReadAll(io.LimitReader(from, int64(size))) // Memory is taken as the bytes arrive.
		if err != nil || len(frame) < int(size) {
			return chunk{}, false
		}
		frame = inspect(frame)
		return chunk{bytes: append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)}, frame != nil
	}
}
