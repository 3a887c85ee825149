package pages

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

const (
	// clientIdle is how long the client of a person stays open without use.
	clientIdle = time.Minute
	// metadataTTL is how long a client caches metadata. A user who changes something gets a new client.
	metadataTTL = 2 * time.Second
	// retryTime bounds how long a client repeats a request: a page rather says what is wrong.
	retryTime = 5 * time.Second
	// maxReplacedClients limits the clients that stay open after renew has replaced them.
	maxReplacedClients = 100
)

// clientPool holds one Kafka client for each identity that uses the console.
type clientPool struct {
	host *console.Host

	mu      sync.Mutex
	clients map[identity]*client
	old     []*client // replaced by renew, but possibly still in use
	closed  bool
}

// identity is all that ACLs can name of a person. People share a client or a page only if it is equal.
type identity struct {
	principal, host string
	groups          acl.Groups
}

func identityOf(who console.Person) identity {
	host, _, _ := net.SplitHostPort(who.Address) // the server has made it
	return identity{who.Principal, host, who.Groups}
}

type client struct {
	*kgo.Client
	used time.Time
	idle *time.Timer

	mu     sync.Mutex
	topics []topicRow // that the person may see
	asked  time.Time  // when the topics were listed
}

func newClientPool(host *console.Host) *clientPool {
	return &clientPool{host: host, clients: make(map[identity]*client)}
}

// client returns the shared client for who. The caller must not close it.
func (p *clientPool) client(who console.Person) (*client, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, net.ErrClosed
	}
	key := identityOf(who)
	one := p.clients[key]
	if one == nil {
		made, err := p.connect(who)
		if err != nil {
			return nil, err
		}
		one = &client{Client: made}
		one.idle = time.AfterFunc(clientIdle, func() { p.retire(key, one) })
		p.clients[key] = one
	}
	one.used = time.Now()
	return one, nil
}

// renew makes the user's next request use a new client, which has no stale metadata. The old client stays
// open for running requests until it is idle or there are too many.
func (p *clientPool) renew(who console.Person) {
	var oldest *client
	p.mu.Lock()
	if one := p.clients[identityOf(who)]; one != nil {
		delete(p.clients, identityOf(who))
		p.old = append(p.old, one)
	}
	if len(p.old) > maxReplacedClients {
		oldest = p.old[0]
		p.old = slices.Delete(p.old, 0, 1)
	}
	p.mu.Unlock()
	if oldest != nil {
		oldest.idle.Stop()
		oldest.Close()
	}
}

// connect makes a client that acts as a person. It is told to reach the cluster through this node.
func (p *clientPool) connect(who console.Person, more ...kgo.Opt) (*kgo.Client, error) {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		return p.host.Dial(ctx, who, address)
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(console.Address(p.host.NodeID)), kgo.Dialer(dial), kgo.ClientID("console"),
		kgo.MetadataMinAge(metadataTTL), kgo.RetryTimeout(retryTime), kgo.RecordDeliveryTimeout(requestTimeout),
		kgo.DisableClientMetrics(),
	}, more...)...)
}

// retire closes a client that nobody has used for a while.
func (p *clientPool) retire(key identity, one *client) {
	defer logPanic(&p.host.Log)
	p.mu.Lock()
	left := clientIdle - time.Since(one.used)
	if left > 0 && !p.closed {
		one.idle.Reset(left)
		p.mu.Unlock()
		return
	}
	if p.clients[key] == one {
		delete(p.clients, key)
	}
	p.old = slices.DeleteFunc(p.old, func(other *client) bool { return other == one })
	p.mu.Unlock()
	one.Close()
}

func (p *clientPool) close() {
	p.mu.Lock()
	all := slices.AppendSeq(p.old, maps.Values(p.clients))
	p.clients, p.old, p.closed = nil, nil, true
	p.mu.Unlock()
	for _, one := range all {
		one.idle.Stop()
		one.Close()
	}
}
