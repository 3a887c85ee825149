package tunnel

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

// Bounds of relayed connections.
const (
	maxFrameBytes   = 32 << 20
	responseTimeout = 40 * time.Second
)

// relayMethod carries the frames of a Kafka request and its response.
var relayMethod = NewMethod(link.Bytes, link.Bytes)

// relay passes the requests of one connection on over a link.Transport, which has no tunnels.
type relay struct {
	socket net.Conn // the client is at its other end
	node   int32
	links  link.Links
	who    Client
	number uint64
}

// run ends when the client closes the connection, or when a request gets no answer: the client connects
// again.
func (r *relay) run() {
	defer func() {
		_ = recover() // a broken answer; the connection ends, and the client says so
		_ = r.socket.Close()
		over := Call{Kind: endNotice, number: r.number}
		r.links.Link(r.node).Tell(link.Notice{Service: link.ServiceConsole, Body: over.encode()})
	}()
	for {
		frame, err := readFrame(r.socket)
		if err != nil {
			return
		}
		unwanted := requireAck(frame)
		call := Call{Kind: kafkaCall, number: r.number, Who: r.who}
		answer, err := CallPeer(context.Background(), r.links, r.node, call, relayMethod, frame)
		if err == nil && unwanted != nil && succeeded(unwanted, answer) {
			continue
		}
		// As in Kafka, a producer with acks=0 learns of an error by the end of its connection.
		if err != nil || unwanted != nil || writeFrame(r.socket, answer) != nil {
			return
		}
	}
}

// readFrame reads a Kafka request or response and strips its length prefix.
func readFrame(from io.Reader) ([]byte, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(from, prefix[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size > maxFrameBytes {
		return nil, fmt.Errorf("%d bytes in one frame are more than a node without tunnels relays", size)
	}
	frame := make([]byte, size)
	_, err := io.ReadFull(from, frame)
	return frame, err
}

func writeFrame(to io.Writer, frame []byte) error {
	whole := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(frame)), uint32(len(frame)))
	_, err := to.Write(append(whole, frame...))
	return err
}
