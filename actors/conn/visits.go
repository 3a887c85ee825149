package conn

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
)

// Visitor is an open connection as people see it.
type Visitor struct {
	request.Client
	Address  string // host and port
	Since    time.Time
	Requests int64
	BytesIn  int64 // of requests
	BytesOut int64 // of replies

	actor  kit.Address
	closed <-chan struct{} // is closed when the connection is
}

// visit is what others may see of a connection. Only its actor writes: nobody contends for the counters, and
// who wants to see all connections disturbs none.
type visit struct {
	actor   kit.Address
	closed  <-chan struct{} // is closed when the connection is
	address net.Addr
	since   time.Time
	client  atomic.Pointer[request.Client]

	requests, bytesIn, bytesOut atomic.Int64
}

// appear makes the connection visible.
func (a *Actor) appear(c *kit.Context) {
	a.visit = &visit{address: a.accepted.RemoteAddr(), since: c.Now(), actor: c.Self(), closed: a.stop.Done()}
	a.introduce()
	a.shared.Metrics.visits.Store(a.visit, nil)
}

// introduce says who the client is, each time more is known.
func (a *Actor) introduce() {
	client := a.client // the actor goes on changing its own
	a.visit.client.Store(&client)
}

// arrived counts a request.
func (v *visit) arrived(m received) {
	v.requests.Add(1)
	v.bytesIn.Add(m.bytes)
}

// Visitors returns the open connections, in no order. Any goroutine may call it.
func (m *Metrics) Visitors() []Visitor {
	visitors := make([]Visitor, 0, m.Open())
	m.visits.Range(func(key, _ any) bool {
		one := key.(*visit)
		visitors = append(visitors, Visitor{
			Client: *one.client.Load(), Address: one.address.String(), Since: one.since,
			Requests: one.requests.Load(), BytesIn: one.bytesIn.Load(), BytesOut: one.bytesOut.Load(),
			actor: one.actor, closed: one.closed,
		})
		return true
	})
	return visitors
}
