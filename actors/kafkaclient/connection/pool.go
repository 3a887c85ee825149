package connection

import (
	"context"
	"net"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// Endpoint says how to connect to a cluster.
type Endpoint struct {
	// Seeds has the address of at least one broker.
	Seeds []string
	// Dial opens a connection, including the TLS handshake.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// SASL is nil if the connections need no SASL authentication.
	SASL     sasl.Mechanism
	ClientID string
	// Process names this process among those that use the cluster, across restarts. It may be empty.
	Process string
}

// Pool has the connections of one producer or group member. It is safe for concurrent use.
type Pool struct {
	resolve func(context.Context) (Endpoint, error)
	ctx     context.Context
	cancel  context.CancelCauseFunc

	mu      sync.Mutex
	conns   map[target]*conn
	brokers []string // the addresses in the last Metadata response
	// rotation selects the broker that serves kafkaclient.AnyBroker, among the seeds and brokers.
	rotation int
}

type target struct{ address, lane string }

// NewPool returns a pool without connections. It calls resolve before each dial, because an embedded node has
// a new Endpoint after a restart.
func NewPool(resolve func(context.Context) (Endpoint, error)) *Pool {
	ctx, cancel := context.WithCancelCause(context.Background())
	return &Pool{resolve: resolve, ctx: ctx, cancel: cancel, conns: make(map[target]*conn)}
}

// Send implements kafkaclient.Transport.
func (p *Pool) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	if !p.enqueue(&exchange{Call: call, done: done}) {
		done(nil, kafkaclient.ErrDisconnected)
	}
}

func (p *Pool) enqueue(next *exchange) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	to := target{next.Address, next.Lane}
	c := p.conns[to]
	if c == nil && next.Continues {
		return false
	}
	if c == nil {
		c = newConn(p, to)
		p.conns[to] = c
		go c.run()
	}
	c.queue = append(c.queue, next)
	select {
	case c.wake <- struct{}{}:
	default:
	}
	return true
}

// Close closes all connections and fails their requests.
func (p *Pool) Close() { p.cancel(kit.ErrStopped) }

// next removes and returns the oldest request that waits for a connection, or nil.
func (p *Pool) next(c *conn) *exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(c.queue) == 0 {
		return nil
	}
	first := c.queue[0]
	c.queue[0], c.queue = nil, c.queue[1:]
	return first
}

// remove forgets a closed connection, and returns the requests that it has not written.
func (p *Pool) remove(c *conn) []*exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c.target)
	if c.address == kafkaclient.AnyBroker {
		p.rotation++
	}
	return c.queue
}

func (p *Pool) anyBroker(seeds []string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Concat(seeds, p.brokers)
	return all[p.rotation%len(all)]
}

func (p *Pool) learnBrokers(response *kmsg.MetadataResponse) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.brokers = nil
	for _, broker := range response.Brokers {
		p.brokers = append(p.brokers, kafkaclient.AddressOf(broker.Host, broker.Port))
	}
}
