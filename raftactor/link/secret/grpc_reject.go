package secret

import (
	"bytes"
	"io"
	"net"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// Unauthenticated is the gRPC status code with which a node that requires a secret rejects a node without
// one.
const Unauthenticated = 16

// secretRequired is the message of that status. The rejected node logs it, even if its version has no support
// for secrets.
const secretRequired = "the other node asks for a peer_secret and this one has none: give it that of " +
	"the other nodes, or let these add the word none to theirs until it has one"

// tlsRequired completes a sentence about a node that accepts only TLS.
const tlsRequired = "requires TLS and this one has no [peer_tls]: give it one, or set " +
	"peer_tls.allow_plaintext on the other nodes until it has"

// Limits on what is read from a peer that is being rejected.
const (
	longestFrame = 16 << 10 // the smallest limit that HTTP/2 allows
	mostFrames   = 8        // settings, windows, and then the request
)

// explain fails the first gRPC request of a peer without a secret, whose HTTP/2 preface has been read. It
// speaks just enough HTTP/2 for that, because a gRPC server would spend far more on an unauthenticated
// client.
func explain(conn net.Conn, reason string) {
	framer := http2.NewFramer(conn, conn)
	framer.SetMaxReadFrameSize(longestFrame)
	if framer.WriteSettings() != nil {
		return
	}
	for range mostFrames {
		frame, err := framer.ReadFrame()
		if err != nil {
			return
		}
		request, is := frame.(*http2.HeadersFrame)
		if !is {
			continue
		}
		answer := http2.HeadersFrameParam{
			StreamID: request.StreamID, BlockFragment: trailers(reason), EndStream: true, EndHeaders: true,
		}
		if framer.WriteHeaders(answer) == nil {
			// Closing a socket with unread data resets the connection, which could discard the response.
			_, _ = io.CopyN(io.Discard, conn, longestFrame)
		}
		return
	}
}

// trailers returns the header block of a trailers-only gRPC error response.
func trailers(reason string) []byte {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for _, field := range []hpack.HeaderField{
		{Name: ":status", Value: "200"},
		{Name: "content-type", Value: "application/grpc"},
		{Name: "grpc-status", Value: "16"},
		{Name: "grpc-message", Value: reason},
	} {
		_ = encoder.WriteField(field) // a buffer takes everything
	}
	return block.Bytes()
}
