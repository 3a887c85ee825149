package conn

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
)

// Info is a snapshot of an open connection, for the admin routes.
type Info struct {
	request.Client
	Address  string // host and port
	Since    time.Time
	Requests int64
	BytesIn  int64 // of requests
	BytesOut int64 // of replies

	actor  kit.Address
	closed <-chan struct{} // is closed when the connection is
}

// stats has the published statistics of a connection. Only the connection's actor writes them, so the
// counters are uncontended, and listing all connections needs no messages.
type stats struct {
	actor   kit.Address
	closed  <-chan struct{} // is closed when the connection is
	address net.Addr
	since   time.Time
	client  atomic.Pointer[request.Client]

	requests, bytesIn, bytesOut atomic.Int64
}

// registerStats adds the connection to the list of open connections.
func (a *Actor) registerStats(c *kit.Context) {
	a.stats = &stats{address: a.accepted.RemoteAddr(), since: c.Now(), actor: c.Self(), closed: a.stop.Done()}
	a.publishClient()
	metrics := a.shared.Metrics
	metrics.open.Add(1)
	metrics.conns.Store(a.stats, nil)
	a.listed = a.holdings.Hold(func() {
		metrics.open.Add(-1)
		metrics.conns.Delete(a.stats)
	})
}

// publishClient publishes the client's identity. It is called after each change.
func (a *Actor) publishClient() {
	client := a.client // a copy, since the actor keeps changing a.client
	a.stats.client.Store(&client)
}

// arrived counts a request.
func (v *stats) arrived(m received) {
	v.requests.Add(1)
	v.bytesIn.Add(m.bytes)
}

// Connections returns the open connections, in no order. Any goroutine may call it.
func (m *Metrics) Connections() []Info {
	conns := make([]Info, 0, m.Open())
	m.conns.Range(func(key, _ any) bool {
		one := key.(*stats)
		conns = append(conns, Info{
			Client: *one.client.Load(), Address: one.address.String(), Since: one.since,
			Requests: one.requests.Load(), BytesIn: one.bytesIn.Load(), BytesOut: one.bytesOut.Load(),
			actor: one.actor, closed: one.closed,
		})
		return true
	})
	return conns
}
