package connection

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
)

const (
	dialTimeout = 5 * time.Second
	// idleTimeout is below the 10 minutes after which brokers close an idle connection.
	idleTimeout = 5 * time.Minute
	// maxInFlight bounds the written requests without a response. Further requests wait.
	maxInFlight = 64
)

var errIdle = errors.New("the connection was idle")

// exchange is a request that waits for its response.
type exchange struct {
	kafkaclient.Call
	done        func(kmsg.Response, error)
	correlation int32
}

// conn is one connection to a broker. Its fields belong to the goroutine that writes, unless they say
// otherwise.
type conn struct {
	target
	pool  *Pool
	ctx   context.Context
	fail  context.CancelCauseFunc // closes the connection; the first cause counts
	queue []*exchange             // guarded by pool.mu
	wake  chan struct{}

	endpoint    Endpoint
	peer        string // the address that was dialed
	socket      net.Conn
	formatter   *kmsg.RequestFormatter
	versions    *kmsg.ApiVersionsResponse
	correlation int32
	sessionEnd  time.Time // when SASL has to be repeated; zero for never

	writing  *exchange // has left the queue, and is not in flight yet
	inFlight chan *exchange
	reader   sync.WaitGroup
	reading  *exchange // belongs to the reader until that has ended
}

func newConn(p *Pool, to target) *conn {
	c := &conn{target: to, pool: p, wake: make(chan struct{}, 1), inFlight: make(chan *exchange, maxInFlight)}
	c.ctx, c.fail = context.WithCancelCause(p.ctx)
	return c
}

// run serves the connection until it fails, and then fails the remaining requests in order.
func (c *conn) run() {
	c.failAfter(c.writeAll)
	c.reader.Wait()
	close(c.inFlight)
	open := []*exchange{c.reading}
	for one := range c.inFlight {
		open = append(open, one)
	}
	open = append(append(open, c.writing), c.pool.remove(c)...)
	err := context.Cause(c.ctx)
	if c.peer != "" {
		err = fmt.Errorf("broker %s: %w", c.peer, err)
	}
	for _, one := range open {
		if one != nil {
			one.done(nil, err)
		}
	}
}

// failAfter closes the connection when loop has returned or panicked.
func (c *conn) failAfter(loop func() error) {
	defer func() {
		if reason := recover(); reason != nil {
			c.fail(fmt.Errorf("panic: %v", reason))
		}
	}()
	c.fail(loop())
}

func (c *conn) writeAll() error {
	if err := c.dial(); err != nil {
		return err
	}
	c.reader.Go(func() { c.failAfter(c.readAll) })
	if err := c.handshake(); err != nil {
		return err
	}
	idle := time.NewTicker(idleTimeout / 2)
	defer idle.Stop()
	for atLastTick := int32(0); ; {
		select {
		case <-c.ctx.Done():
			return nil
		case <-idle.C:
			if c.correlation == atLastTick {
				return errIdle
			}
			atLastTick = c.correlation
		case <-c.wake:
			if err := c.writeQueued(); err != nil {
				return err
			}
		}
	}
}

func (c *conn) dial() (err error) {
	ctx, cancel := context.WithTimeout(c.ctx, dialTimeout)
	defer cancel()
	if c.endpoint, err = c.pool.resolve(ctx); err != nil {
		return err
	}
	if c.peer = c.address; c.peer == kafkaclient.AnyBroker {
		c.peer = c.pool.anyBroker(c.endpoint.Seeds)
	}
	if c.socket, err = c.endpoint.Dial(ctx, "tcp", c.peer); err != nil {
		return err
	}
	context.AfterFunc(c.ctx, func() { _ = c.socket.Close() }) // all requests have failed already
	c.formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.endpoint.ClientID))
	return nil
}

func (c *conn) writeQueued() error {
	for c.writing = c.pool.next(c); c.writing != nil; c.writing = c.pool.next(c) {
		if !c.sessionEnd.IsZero() && time.Now().After(c.sessionEnd) {
			if err := c.authenticate(); err != nil {
				return err
			}
		}
		// An unsupported request fails alone: for a request in flight, that error would mean that the broker
		// had refused it.
		if err := c.setVersion(&c.writing.Call); err != nil {
			c.writing.done(nil, fmt.Errorf("broker %s: %w", c.peer, err))
		} else if err := c.write(c.writing); err != nil {
			return err
		}
	}
	return nil
}

// write passes a request to the reader before it writes it, so that the reader's deadline also ends a write
// that blocks.
func (c *conn) write(one *exchange) error {
	c.correlation++
	one.correlation = c.correlation
	frame := c.formatter.AppendRequest(kafkaclient.Buffer(sizeHint(one.Request)), one.Request, c.correlation)
	if frame == nil {
		return fmt.Errorf("a field of the %s request is too long", kmsg.NameForKey(one.Request.Key()))
	}
	defer kafkaclient.Recycle(frame)
	select {
	case c.inFlight <- one:
	case <-c.ctx.Done():
		return c.ctx.Err()
	}
	if one == c.writing {
		c.writing = nil
	}
	_, err := c.socket.Write(frame)
	return err
}

// sizeHint estimates the encoded size of a request.
func sizeHint(request kmsg.Request) int {
	size := 512
	if produce, is := request.(*kmsg.ProduceRequest); is {
		for _, topic := range produce.Topics {
			for _, p := range topic.Partitions {
				size += 16 + len(topic.Topic) + len(p.Records)
			}
		}
	}
	return size
}
