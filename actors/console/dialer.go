package console

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Bounds of connections to other nodes.
const (
	maxFrameBytes   = 32 << 20
	responseTimeout = 40 * time.Second // longer than any request may take
)

// Address returns the pseudo-address under which Host.Dial reaches a node, such as node-3:1.
func Address(node int32) string {
	at := image.InsideOf(node)
	return net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
}

// Dial opens an in-memory Kafka connection to a node, authenticated as who. The address must come from
// Address or from a Metadata response on such a connection. Dial is meant for kgo.Dialer. Connections to
// other nodes are tunnelled over the peer links.
func (h *Host) Dial(_ context.Context, who Person, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	number, err := strconv.ParseInt(strings.TrimPrefix(host, image.InsideHost), 10, 32)
	if err != nil {
		return nil, fmt.Errorf("dial %s: that is no node of this cluster", address)
	}
	node := int32(number)
	ours, theirs := memnet.Pipe(who.Address, address)
	if node == h.NodeID {
		h.Actor.Tell(Enter{Who: who, Socket: theirs})
		return ours, nil
	}
	if h.Links == nil {
		return nil, fmt.Errorf("dial %s: %w", address, link.ErrDown)
	}
	one := &relay{socket: theirs, node: node, link: h.Links.Link(node), who: who, number: kit.Random.Uint64()}
	go one.run()
	return relayedConn{Conn: ours, relay: one}, nil
}

// errNodeTooOld says that a node cannot act for a person with groups.
var errNodeTooOld = errors.New("must be upgraded before it can serve people with groups from single sign-on")

// relayedConn is the client's end of a relay. It reports errNodeTooOld in place of a bare end of file, so
// that the page names the cause.
type relayedConn struct {
	net.Conn
	relay *relay
}

func (c relayedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if refusal := c.relay.refusal.Load(); err != nil && refusal != nil {
		return n, *refusal
	}
	return n, err
}

// relay passes the requests of one connection on to another node.
type relay struct {
	socket net.Conn // the client is at its other end
	node   int32
	link   kit.Address
	who    Person
	number uint64

	refusal atomic.Pointer[error] // is set before socket is closed, if the node is too old
}

// run ends when the client closes the connection, or when a request gets no answer: the client connects
// again.
func (r *relay) run() {
	defer func() {
		_ = recover() // a broken answer; the connection ends, and the client says so
		_ = r.socket.Close()
		over := call{kind: endNotice, number: r.number}
		r.link.Tell(link.Notice{Service: link.ServiceConsole, Body: over.encode()})
	}()
	for {
		frame, err := readFrame(r.socket)
		if err != nil {
			return
		}
		request := call{kind: kafkaCall, number: r.number, who: r.who, body: frame}
		answer, err := callPeer(context.Background(), r.link, r.node, &request)
		if errors.Is(err, errNodeTooOld) {
			r.refusal.Store(&err)
		}
		if err != nil || writeFrame(r.socket, answer) != nil {
			return
		}
	}
}

// callPeer sends a call over a peer link and waits for the response. The link always responds, with an error
// if need be.
func callPeer(ctx context.Context, to kit.Address, node int32, request *call) ([]byte, error) {
	returned := make(chan link.Returned, 1)
	to.Tell(link.Call{
		Node: node, Service: link.ServiceConsole, Body: request.encode(), Timeout: responseTimeout,
		ReplyTo: kit.AddressFor("console", func(message any) {
			if m, is := message.(link.Returned); is {
				returned <- m
			}
		}),
	})
	select {
	case m := <-returned:
		if isVersionRefusal(m.Err) {
			return nil, fmt.Errorf("node %d %w", node, errNodeTooOld)
		}
		return m.Body, m.Err
	case <-ctx.Done():
		return nil, ctx.Err()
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
		return nil, fmt.Errorf("%d bytes in one frame are more than the console relays over a link", size)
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
