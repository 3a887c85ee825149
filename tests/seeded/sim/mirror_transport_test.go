package sim

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/protocol"
)

// retransmitTime is how often a packet tries to get across a cut between the sites.
const retransmitTime = 200 * time.Millisecond

// ConnectToSource implements site.Connector. Both clusters use the same addresses, and a mirror always means
// those of the other one.
func (p *port) ConnectToSource(mirror image.Mirror) site.Connections {
	return &sourceTransport{process: p.process, from: p.process.node.world.site, seeds: mirror.Seeds}
}

// sourceTransport has the connections of one actor to the other site, and behaves as connection.Pool does.
type sourceTransport struct {
	process  *process
	from     *mirrorSite
	seeds    []string
	conns    []*sourceConn
	rotation int // selects the seed that serves kafkaclient.AnyBroker
	closed   bool
}

// sourceConn is a connection between the sites. As with TCP, a cut holds its packets up and loses none.
type sourceConn struct {
	line
	transport     *sourceTransport
	address, lane string
	to            *node
	exchanges     []exchange // without a response, the oldest first
	out, in       []func()   // the packets on their way, the oldest first
	deadline      timer
	closed        bool
}

// Send implements kafkaclient.Transport.
func (t *sourceTransport) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	at := slices.IndexFunc(t.conns, func(c *sourceConn) bool {
		return c.address == call.Address && c.lane == call.Lane
	})
	lowest, highest := call.Versions()
	served, known := t.from.pair.versions[call.Request.Key()]
	switch {
	case t.closed, at < 0 && call.Continues:
		done(nil, kafkaclient.ErrDisconnected)
	case !known || served < lowest:
		done(nil, protocol.Errorf(protocol.UnsupportedVersion, "the source does not serve %T", call.Request))
	case at < 0:
		t.open(call).request(exchange{call, done}, min(highest, served))
	default:
		t.conns[at].request(exchange{call, done}, min(highest, served))
	}
}

// Close implements site.Connections.
func (t *sourceTransport) Close() {
	for t.closed = true; len(t.conns) > 0; {
		t.conns[0].close(kafkaclient.ErrDisconnected)
	}
}

func (t *sourceTransport) open(call kafkaclient.Call) *sourceConn {
	source, address := t.from.other.world, call.Address
	if address == kafkaclient.AnyBroker {
		address = t.seeds[t.rotation%len(t.seeds)]
	}
	c := &sourceConn{transport: t, address: call.Address, lane: call.Lane}
	at := slices.IndexFunc(source.nodes, func(n *node) bool { return clientAddress(n.id) == address })
	c.to = source.nodes[at]
	c.line = line{caller: caller{world: source, name: "mirror"}}
	c.ended = func() { c.cross(&c.in, func() { c.close(errReset) }) }
	t.conns = append(t.conns, c)
	c.cross(&c.out, func() {
		if !c.closed && !c.dial(c.to.id) {
			c.cross(&c.in, func() { c.close(errNoNode) })
		}
	})
	return c
}

// cross has a packet arrive at the other site after those before it.
func (c *sourceConn) cross(queue *[]func(), arrive func()) {
	pair := c.transport.from.pair
	*queue = append(*queue, arrive)
	var try func()
	try = func() {
		if pair.isCut(c.transport.process.node, c.to) {
			pair.world.scheduler.after(retransmitTime, try)
			return
		}
		first := (*queue)[0]
		*queue = (*queue)[1:]
		first()
	}
	pair.world.scheduler.after(pair.latency, try)
}

// request sends a call. It may arrive after its connection has timed out.
func (c *sourceConn) request(one exchange, version int16) {
	one.Request.SetVersion(version)
	if c.exchanges = append(c.exchanges, one); len(c.exchanges) == 1 {
		c.setDeadline()
	}
	c.sent++
	frame := kmsg.NewRequestFormatter().AppendRequest(nil, one.Request, c.sent)
	waiting := poll{c.sent, one.Request, func(response kmsg.Response) {
		c.world.site.maybeAddCut(one.Request, response)
		c.cross(&c.in, func() { c.onResponse(response) })
	}}
	c.cross(&c.out, func() {
		if c.socket != nil {
			c.polls = append(c.polls, waiting)
			c.socket.send(frame)
		}
	})
}

func (c *sourceConn) setDeadline() {
	c.deadline.Stop()
	if len(c.exchanges) > 0 {
		c.deadline = c.world.scheduler.after(c.exchanges[0].Timeout, func() { c.close(errTimeout) })
	}
}

func (c *sourceConn) onResponse(response kmsg.Response) {
	if c.closed {
		return
	}
	one := c.exchanges[0]
	c.exchanges = c.exchanges[1:]
	c.setDeadline()
	if one.Rotate && c.address == kafkaclient.AnyBroker {
		c.close(errReset)
	}
	one.done(response, nil)
}

// close fails the open requests.
func (c *sourceConn) close(err error) {
	if c.closed {
		return
	}
	t := c.transport
	c.closed = true
	c.deadline.Stop()
	t.conns = slices.DeleteFunc(t.conns, func(other *sourceConn) bool { return other == c })
	if c.address == kafkaclient.AnyBroker {
		t.rotation++
	}
	for _, one := range c.exchanges {
		one.done(nil, err)
	}
	c.cross(&c.out, func() { c.world.wire.later(c.hangUp) })
}
