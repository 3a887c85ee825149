package sim

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// client is a simulated Kafka client. It generates requests from begin until finish. done reports whether its
// outstanding work is complete, and waits describes that work.
type client interface {
	begin()
	finish()
	done() bool
	waits() string
}

var (
	errNoNode  = errors.New("connection refused")
	errTimeout = errors.New("no answer in time")
)

// requestTimeout is how long a client waits for a response. A running broker responds sooner.
const requestTimeout = 45 * time.Second

// caller sends requests to nodes over a network that delays them but loses none.
type caller struct {
	world   *world
	name    string
	timeout time.Duration       // of a request; 0: requestTimeout
	over    bool                // asked to come to an end
	last    map[int32]time.Time // when the last request to a node arrives: they stay in order
}

func (c *caller) finish() { c.over = true }

// ask sends a message to a node's broker actor, and calls answer exactly once with the reply or an error.
func (c *caller) ask(to int32, build func(replyTo kit.Address) any, answer func(message any, err error)) {
	c.askPart(to, func(broker kit.Address) kit.Address { return broker }, build, answer)
}

// askPart is like ask, but sends to the actor that part selects, as the admin API does.
func (c *caller) askPart(to int32, part func(broker kit.Address) kit.Address, build func(replyTo kit.Address) any,
	answer func(message any, err error),
) {
	w := c.world
	answered := false
	finish := func(message any, err error) {
		if !answered {
			answered = true
			answer(message, err)
		}
	}
	late := w.scheduler.after(cmp.Or(c.timeout, requestTimeout), func() { finish(nil, errTimeout) })
	reply := kit.AddressFor("client-"+c.name, func(message any) {
		w.wire.later(func() {
			late.Stop()
			finish(message, nil)
		})
	})
	connected := w.nodes[to-1].process
	w.scheduler.after(c.way(to), func() {
		l := w.nodes[to-1].process
		if l == nil || connected != nil && l != connected {
			w.wire.later(func() {
				late.Stop()
				finish(nil, errNoNode)
			})
			return
		}
		part(l.broker).Tell(build(reply))
	})
}

// way returns the network delay of the next request to a node. Requests to one node stay in order.
func (c *caller) way(to int32) time.Duration {
	now := c.world.scheduler.now
	at := now.Add(c.world.wire.delay())
	if at.Before(c.last[to]) {
		at = c.last[to]
	}
	if c.last == nil {
		c.last = map[int32]time.Time{}
	}
	c.last[to] = at
	return at.Sub(now)
}

// request makes any request of Kafka's protocol but Produce and Fetch.
func (c *caller) request(to int32, body kmsg.Request, answer func(kmsg.Response, error)) {
	c.ask(to, func(replyTo kit.Address) any { return broker.Request{Body: body, ReplyTo: replyTo} },
		func(message any, err error) {
			m, is := message.(broker.Responded)
			switch {
			case err != nil:
				answer(nil, err)
			case !is || m.Err != nil:
				answer(nil, m.Err)
			default:
				answer(m.Body, nil)
			}
		})
}

// node picks the node for a request about a partition: usually the last known leader, otherwise any node.
func (c *caller) node(place history.Place) int32 {
	w := c.world
	if h := w.hints[place]; h.node > 0 && w.scheduler.chance(0.9) {
		return h.node
	}
	return c.anyNode()
}

// anyNode picks one of the nodes that belong to the cluster.
func (c *caller) anyNode() int32 {
	cluster := c.world.cluster
	return cluster[c.world.scheduler.random.IntN(len(cluster))].id
}

// again calls f after a random retry backoff.
func (c *caller) again(f func()) {
	most := 400 * time.Millisecond
	if len(c.world.clients) > 0 && !c.world.nemesis.over {
		most = max(most, c.world.options.backoff)
	}
	c.world.scheduler.after(c.world.scheduler.between(20*time.Millisecond, most), f)
}

// codeOf returns the Kafka error code of err, or None if err has no code.
func codeOf(err error) protocol.Code {
	var coded *protocol.Error
	if errors.As(err, &coded) {
		return coded.Code
	}
	return protocol.None
}

// coded returns the error that a code stands for, nil for None.
func coded(code int16) error {
	if code == 0 {
		return nil
	}
	return protocol.Errorf(protocol.Code(code), "refused")
}
