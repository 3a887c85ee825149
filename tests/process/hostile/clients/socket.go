package clients

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("hostile"))

// Dialer opens connections, as net.Dialer.DialContext and memnet.Network.DialContext do.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// TCP dials real sockets.
var TCP Dialer = new(net.Dialer).DialContext

// Socket is a raw connection. The zero value can only frame requests.
type Socket struct {
	net.Conn
	last int32 // the correlation id of the last request
}

// Dial connects. A TCP socket is reset when it is closed, so that no port lingers.
func (d Dialer) Dial(ctx context.Context, address string) (*Socket, error) {
	ctx, cancel := context.WithTimeout(ctx, node.Deadline)
	defer cancel()
	c, err := d(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if tcp, is := c.(*net.TCPConn); is {
		_ = tcp.SetLinger(0) // At worst the port lingers.
	}
	return &Socket{Conn: c}, nil
}

// Outcome is how the broker dealt with the bytes that it was sent.
type Outcome int

// The outcomes.
const (
	Replied Outcome = iota
	Closed
	Silent // The broker waits for more bytes, or the request wants no reply.
)

// Listen waits at most so long for a reply frame or the end of the connection.
func (s *Socket) Listen(wait time.Duration) (Outcome, []byte) {
	_ = s.SetReadDeadline(time.Now().Add(wait)) // It fails on a closed connection, as the read does then.
	var prefix [4]byte
	_, err := io.ReadFull(s, prefix[:])
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return Silent, nil
	case err != nil:
		return Closed, nil
	}
	size := int(int32(binary.BigEndian.Uint32(prefix[:])))
	if size < 4 || size > 64<<20 {
		return Closed, nil
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(s, frame); err != nil {
		return Closed, nil
	}
	return Replied, frame
}

// Send writes any bytes and listens for the outcome. The write and the wait for a reply each take at most so
// long.
func (s *Socket) Send(data []byte, wait time.Duration) (Outcome, []byte) {
	_ = s.SetWriteDeadline(time.Now().Add(wait))
	_, _ = s.Write(data) // The broker may close the connection before all is written.
	return s.Listen(wait)
}

// Frame returns a request with its length and header.
func (s *Socket) Frame(r kmsg.Request) []byte {
	s.last++
	return formatter.AppendRequest(nil, r, s.last)
}

// Ask sends a request and parses its reply.
func (s *Socket) Ask(r kmsg.Request) (kmsg.Response, error) {
	outcome, frame := s.Send(s.Frame(r), node.Deadline)
	if outcome != Replied {
		return nil, errors.New("no reply")
	}
	if got := int32(binary.BigEndian.Uint32(frame)); got != s.last {
		return nil, errors.New("reply to another request")
	}
	body := frame[4:]
	if r.IsFlexible() && r.Key() != int16(kmsg.ApiVersions) {
		body = body[1:]
	}
	response := r.ResponseKind()
	response.SetVersion(r.GetVersion())
	return response, response.ReadFrom(body)
}

// ProduceOf builds a produce request for the first partition of a topic.
func ProduceOf(topic string, records []byte) *kmsg.ProduceRequest {
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = 9, -1, int32(node.Deadline.Milliseconds())
	p := kmsg.NewProduceRequestTopicPartition()
	p.Records = records
	t := kmsg.NewProduceRequestTopic()
	t.Topic, t.Partitions = topic, append(t.Partitions, p)
	r.Topics = append(r.Topics, t)
	return r
}

// BatchOf builds a batch of one record whose value has so many bytes.
func BatchOf(size int) batch.Batch {
	return batch.Build(batch.Options{}, batch.Record{Timestamp: 1, Value: make([]byte, size)})
}
