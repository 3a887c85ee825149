package relay

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// maxChunks bounds the reads that one direction of a connection holds. Beyond that the sender has to wait.
const maxChunks = 4096

// Relay forwards the connections to one address. It refuses them until Open. It is safe for concurrent use.
type Relay struct {
	Address string
	Link    *Link
	// NewTap, if set, is called for each connection.
	NewTap func() Tap

	open  atomic.Int64
	bytes atomic.Int64

	mu   sync.Mutex
	stop func() // is nil while the relay refuses connections
}

// Open closes all connections, and forwards new ones to the target.
func (r *Relay) Open(target string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refuse()
	listener, err := net.Listen("tcp", r.Address)
	if err != nil {
		return err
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
	return nil
}

// Refuse closes all connections, and refuses new ones.
func (r *Relay) Refuse() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refuse()
}

func (r *Relay) refuse() {
	if r.stop != nil {
		r.stop()
		r.stop = nil
	}
}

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
	requests, responses := readBytes(client), readBytes(server)
	if r.NewTap != nil {
		tap := r.NewTap()
		requests, responses = readFrames(client, tap.Request, tap.NotKafka), readFrames(server, tap.Response, nil)
	}
	go r.pass(ctx, server, requests, cancel)
	go r.pass(ctx, client, responses, cancel)
	<-ctx.Done()
}

// pass copies one direction. It calls end when nothing more will arrive, and returns once read has failed.
func (r *Relay) pass(ctx context.Context, to net.Conn, read reader, end func()) {
	defer end()
	chunks := make(chan chunk, maxChunks)
	go func() {
		defer close(chunks)
		for next, ok := read(); ok; next, ok = read() {
			r.bytes.Add(int64(len(next.bytes)))
			next.due = time.Now().Add(r.Link.Delay())
			chunks <- next
		}
	}()
	for next := range chunks {
		r.Link.await(ctx, next.due)
		if _, err := to.Write(next.bytes); err != nil {
			end()
		}
		if next.buffer != nil {
			buffers.Put(next.buffer)
		}
	}
}
