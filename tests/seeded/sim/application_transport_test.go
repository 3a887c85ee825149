package sim

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
)

// maxLateness is how long after its connection has broken a request may still arrive.
const maxLateness = 20 * time.Second

// clientTransport is a kafkaclient.Transport on simulated sockets. As in package connection, an error or a
// timeout closes a connection and fails all its requests in order, and the next request dials again.
type clientTransport struct {
	application *application
	conns       []*clientConn
	rotation    int // selects the node that serves kafkaclient.AnyBroker
}

// clientConn is one connection of a clientTransport.
type clientConn struct {
	line
	transport     *clientTransport
	address, lane string
	to            int32
	exchanges     []exchange // without a response, the oldest first
	frames        [][]byte   // the requests that have not reached the node
	deadline      timer
	stalled       bool // no request arrives until the connection is closed
	deaf          bool // no response arrives
	closed        bool
}

type exchange struct {
	kafkaclient.Call
	done func(kmsg.Response, error)
}

// Send implements kafkaclient.Transport.
func (t *clientTransport) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	c, load := t.connFor(call), t.application.load
	lowest, highest := kafkaclient.Versions(call.Request)
	call.Request.SetVersion(min(highest, load.versions[call.Request.Key()]))
	if call.Request.GetVersion() < lowest {
		c.world.violate("the nodes do not serve %T in version %d", call.Request, lowest)
	}
	if c.exchanges = append(c.exchanges, exchange{call, done}); len(c.exchanges) == 1 {
		c.setDeadline()
	}
	c.sent++
	c.polls = append(c.polls, poll{c.sent, call.Request, c.onResponse})
	c.frames = append(c.frames, kmsg.NewRequestFormatter().AppendRequest(nil, call.Request, c.sent))
	if load.strikes("connection broken", load.breakRate) {
		c.breakDown()
	}
	c.world.wire.later(func() {
		c.stalled = c.stalled || !t.application.reaches(c.to)
		if !c.stalled && !c.closed {
			c.deliver(1)
		}
	})
}

// Instance serves kafkaclient.InstanceOf.
func (t *clientTransport) Instance() string { return t.application.instance }

func (t *clientTransport) connFor(call kafkaclient.Call) *clientConn {
	for _, c := range t.conns {
		if c.address == call.Address && c.lane == call.Lane {
			return c
		}
	}
	w := t.application.load.world
	c := &clientConn{transport: t, address: call.Address, lane: call.Lane}
	c.line = line{caller: caller{world: w, name: t.application.name}, ended: func() { c.close(errReset) }}
	t.conns = append(t.conns, c)
	at := t.rotation % len(w.nodes)
	if call.Address != kafkaclient.AnyBroker {
		at = slices.IndexFunc(w.nodes, func(n *node) bool { return clientAddress(n.id) == call.Address })
	}
	if c.to = w.nodes[at].id; t.application.reaches(c.to) && !c.dial(c.to) {
		w.wire.later(func() { c.close(errNoNode) })
	}
	return c
}

func (t *clientTransport) close() {
	for len(t.conns) > 0 {
		t.conns[0].close(errReset)
	}
}

// breakDown holds up the requests or loses the responses. The client notices that by a reset or a timeout.
func (c *clientConn) breakDown() {
	s := c.world.scheduler
	c.stalled, c.deaf = c.stalled || s.chance(0.5), true
	if s.chance(0.8) {
		s.after(s.about(50*time.Millisecond), func() { c.close(errReset) })
	}
}

// deliver passes the oldest n requests to the node.
func (c *clientConn) deliver(n int) {
	if c.socket != nil {
		c.socket.send(slices.Concat(c.frames[:n]...))
	}
	c.frames = c.frames[n:]
}

func (c *clientConn) setDeadline() {
	c.deadline.Stop()
	if len(c.exchanges) > 0 {
		c.deadline = c.world.scheduler.after(c.exchanges[0].Timeout, func() { c.close(errTimeout) })
	}
}

func (c *clientConn) onResponse(response kmsg.Response) {
	if c.deaf = c.deaf || !c.transport.application.reaches(c.to); c.deaf || c.closed {
		return
	}
	one := c.exchanges[0]
	c.exchanges = c.exchanges[1:]
	c.setDeadline()
	one.done(response, nil)
	if one.Rotate && c.address == kafkaclient.AnyBroker {
		c.close(errReset)
	}
}

// close fails the open requests. Some of those that are under way arrive later, often after their retries.
func (c *clientConn) close(err error) {
	if c.closed {
		return
	}
	t, s := c.transport, c.world.scheduler
	c.closed = true
	c.deadline.Stop()
	t.conns = slices.DeleteFunc(t.conns, func(other *clientConn) bool { return other == c })
	if c.address == kafkaclient.AnyBroker {
		t.rotation++
	}
	for _, one := range c.exchanges {
		one.done(nil, err)
	}
	s.after(s.between(0, maxLateness>>s.random.IntN(12)), func() {
		if c.socket != nil && len(c.frames) > 0 && t.application.load.strikes("late request", 0.8) {
			c.deliver(1 + s.random.IntN(len(c.frames)))
		}
		s.after(s.about(100*time.Millisecond), c.hangUp)
	})
}

// apiVersions returns the highest version of each request that the nodes serve.
func (w *world) apiVersions() map[int16]int16 {
	versions := map[int16]int16{}
	l := &line{caller: caller{world: w, name: "setup"}, ended: func() {}}
	if l.dial(1) {
		l.send(kmsg.NewPtrApiVersionsRequest(), func(r kmsg.Response) {
			for _, api := range r.(*kmsg.ApiVersionsResponse).ApiKeys {
				versions[api.ApiKey] = api.MaxVersion
			}
		})
	}
	w.must("a node has responded to ApiVersions", func() bool { return len(versions) > 0 })
	l.hangUp()
	return versions
}
