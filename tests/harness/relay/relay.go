package relay

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// One direction of a connection holds up to maxChunks reads of up to chunkBytes each. Beyond that the sender
// has to wait.
const chunkBytes, maxChunks = 256 << 10, 4096

var buffers = sync.Pool{New: func() any { return new([chunkBytes]byte) }}

// Relay forwards the connections to one address. It ends with its test.
type Relay struct {
	Address string

	t     testing.TB
	delay atomic.Int64 // of each direction
	open  atomic.Int64
	bytes atomic.Int64
	stop  func() // nil while it refuses connections
}

// New returns a relay that refuses connections until PointTo.
func New(t testing.TB) *Relay {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	r := &Relay{Address: address, t: t}
	t.Cleanup(r.Refuse)
	return r
}

// PointTo closes all connections, and forwards new ones to the target.
func (r *Relay) PointTo(target string) {
	r.t.Helper()
	r.Refuse()
	listener, err := net.Listen("tcp", r.Address)
	if err != nil {
		r.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { r.forward(ctx, client, target) })
		}
	})
	r.stop = func() {
		_ = listener.Close() // Nothing is lost if that fails.
		cancel()
		running.Wait()
	}
}

// Refuse closes all connections, and refuses new ones.
func (r *Relay) Refuse() {
	if r.stop != nil {
		r.stop()
		r.stop = nil
	}
}

// SetRoundTrip delays each direction by half of that time, from the next bytes on.
func (r *Relay) SetRoundTrip(roundTrip time.Duration) { r.delay.Store(int64(roundTrip / 2)) }

// Connections returns how many connections are open.
func (r *Relay) Connections() int { return int(r.open.Load()) }

// Bytes returns how many bytes have passed in both directions.
func (r *Relay) Bytes() int64 { return r.bytes.Load() }

// forward ends at the first error of either side. The other side sees a closed connection then.
func (r *Relay) forward(parent context.Context, client net.Conn, target string) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(parent, "tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	r.open.Add(1)
	defer r.open.Add(-1)
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	go r.pass(server, client, cancel)
	go r.pass(client, server, cancel)
	<-ctx.Done()
}

type chunk struct {
	buffer *[chunkBytes]byte
	size   int
	due    time.Time
}

// pass copies one direction. It calls end when nothing more will arrive, and returns once from is closed.
func (r *Relay) pass(to, from net.Conn, end func()) {
	defer end()
	chunks := make(chan chunk, maxChunks)
	go func() {
		defer close(chunks)
		for {
			buffer := buffers.Get().(*[chunkBytes]byte)
			size, err := from.Read(buffer[:])
			if err != nil {
				return
			}
			r.bytes.Add(int64(size))
			chunks <- chunk{buffer, size, time.Now().Add(time.Duration(r.delay.Load()))}
		}
	}()
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		if _, err := to.Write(c.buffer[:c.size]); err != nil {
			end()
		}
		buffers.Put(c.buffer)
	}
}
