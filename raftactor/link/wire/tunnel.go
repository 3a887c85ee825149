package wire

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"
)

// MaxStreams bounds the streams of one connection. A link has three; the tunnels to a peer have one each.
const MaxStreams = 1 << 14

// A tunnel waits for bytes with a small buffer, and borrows a large one while more bytes are ready.
const (
	smallChunk = 4 << 10
	largeChunk = 256 << 10
)

var largeChunks = sync.Pool{New: func() any { return new([largeChunk]byte) }}

// Receiver is the receiving side of a gRPC stream or of a Conn.
type Receiver interface{ RecvMsg(m any) error }

// SendChunk sends one Chunk. The body must not change afterwards.
func SendChunk(to Sender, body []byte) error {
	return to.SendMsg(&Frame{Items: []Item{{Kind: Chunk, Body: body}}})
}

// SendBytes copies from a socket to a Tunnel stream. At the end of the data it sends an empty Chunk and
// returns nil.
func SendBytes(to Sender, from io.Reader) (err error) {
	defer recoverAs(&err)
	buffer := make([]byte, smallChunk)
	for {
		full, err := sendOnce(to, from, buffer)
		for full && err == nil {
			large := largeChunks.Get().(*[largeChunk]byte)
			full, err = sendOnce(to, from, large[:])
			largeChunks.Put(large)
		}
		if errors.Is(err, io.EOF) {
			return SendChunk(to, nil) // This fails too if it was the stream that has ended.
		}
		if err != nil {
			return err
		}
	}
}

// sendOnce sends the result of one read, as a copy because gRPC writes it later.
func sendOnce(to Sender, from io.Reader, buffer []byte) (full bool, err error) {
	n, err := from.Read(buffer)
	if n > 0 {
		err = errors.Join(err, SendChunk(to, bytes.Clone(buffer[:n])))
	}
	return n == len(buffer), err
}

// ReceiveBytes copies from a Tunnel stream to a socket. It returns nil after the empty Chunk.
func ReceiveBytes(to io.Writer, from Receiver) (err error) {
	defer recoverAs(&err)
	var frame Frame
	for {
		switch err := from.RecvMsg(&frame); {
		case err != nil:
			return err
		case len(frame.Items) != 1 || frame.Items[0].Kind != Chunk:
			return errFrame
		case len(frame.Items[0].Body) == 0:
			return nil
		}
		if _, err := to.Write(frame.Items[0].Body); err != nil {
			return err
		}
		clear(frame.Items)
	}
}

// recoverAs turns a panic into an error, so that it ends one tunnel and not the process.
func recoverAs(err *error) {
	if reason := recover(); reason != nil {
		*err = fmt.Errorf("panic in a tunnel: %v", reason)
	}
}
