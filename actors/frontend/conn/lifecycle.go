package conn

import (
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/fetch"
)

// lingerTime is how long a client may take to close after we have shut our side. Closing at once would make
// the kernel reset the connection if the client has sent anything more, and throw away replies on their way.
const lingerTime = time.Second

// proceed runs after each batch of messages: it sends replies, begins parked requests, and closes a
// connection that has nothing left to do.
func (a *Actor) proceed(c *kit.Context) {
	if a.phase == closed {
		a.maybeStop(c)
		return
	}
	for {
		a.unpark(c)
		a.maybeFlush(c)
		if a.phase >= lingering || !a.pipeline.mayUnpark(&a.settings) {
			break
		}
	}
	if len(a.pipeline.parked) > 0 && a.pipeline.fetching > 0 { // requests that were read hold memory
		a.children.tellFetchers(fetch.Hurry{})
	}
	a.proceedInjection(c)
	if a.phase == draining && a.pipeline.idle() {
		a.linger(c)
	}
	a.maybeStop(c)
}

// unpark begins parked requests as far as the limits allow. Replies that the writer then sends may make room
// for more.
func (a *Actor) unpark(c *kit.Context) {
	a.pipeline.collect()
	for a.phase < lingering && a.pipeline.mayUnpark(&a.settings) {
		next := a.pipeline.parked[0]
		a.pipeline.parked[0] = received{}
		a.pipeline.parked = a.pipeline.parked[1:]
		a.begin(c, next)
		a.pipeline.collect()
	}
	if len(a.pipeline.parked) == 0 {
		a.pipeline.parked = nil
	}
}

// markSent accounts for replies that have been sent, and returns their credits to the reader.
func (a *Actor) markSent(l load) {
	a.pipeline.queued -= l.bytes
	a.pipeline.fetching -= l.fetches
	a.stats.bytesOut.Add(l.sent)
	for range l.replies {
		<-a.credits
	}
}

// maybeFlush sends the ready replies if the writer is idle.
func (a *Actor) maybeFlush(c *kit.Context) {
	if a.pipeline.writing || len(a.pipeline.ready) == 0 || a.phase == closed {
		return
	}
	a.pipeline.replied = true
	before := loadOf(a.pipeline.ready...)
	rest, err := a.writer.tryWrite(a.pipeline.ready)
	if err != nil {
		a.close(c, endedByWrite, err)
		return
	}
	if len(rest) == 0 {
		a.markSent(before)
		clear(a.pipeline.ready)
		a.pipeline.ready = a.pipeline.ready[:0]
		return
	}
	a.pipeline.ready = nil
	a.pipeline.writing = true
	c.Guard(func() { // The writer must not get files that a replacement has closed.
		for i := range rest {
			rest[i].holding.Take()
			rest[i].holding = nil
		}
		a.start(func() { a.writer.run(a.stats, rest, before) })
	})
}

func (a *Actor) onFlushed(c *kit.Context, m flushed) {
	a.pipeline.writing = false
	a.markSent(m.load)
	if m.err != nil {
		a.close(c, endedByWrite, m.err)
	}
}

// onReadEnded ends the connection. A client that has only closed its sending side still gets its replies.
func (a *Actor) onReadEnded(c *kit.Context, m readEnded) {
	a.reading = false
	switch {
	case errors.Is(m.err, io.EOF) && a.phase == serving:
		a.drain(c, a.settings.HalfCloseTimeout)
	case a.phase == lingering:
		a.close(c, endedDrained, nil)
	case a.phase == draining && errors.Is(m.err, io.EOF):
	default:
		a.close(c, reasonOf(m.err), m.err)
	}
}

// reasonOf says under which reason a read error is counted.
func reasonOf(err error) string {
	var notKafka *notKafkaError
	switch {
	case errors.Is(err, errInsecure):
		return endedTLS
	case errors.Is(err, errSessionExpired):
		return endedSession
	case errors.Is(err, errConnectionRate):
		return endedRate
	case errors.As(err, &notKafka):
		return endedGarbage
	case errors.Is(err, errNoMemory):
		return endedNoMemory
	case errors.Is(err, os.ErrDeadlineExceeded):
		return endedIdle
	case errors.Is(err, errReader):
		return endedByFailure
	}
	return endedByClient
}

// gracefulClose bounds how long a connection drains or lingers.
type gracefulClose struct {
	reason string    // is counted once the connection has closed
	timer  kit.Timer // sends closeDeadline; nil while the connection serves
}

// drain begins a graceful close. Further requests are dropped, and waiting fetches return the data that is
// available.
func (a *Actor) drain(c *kit.Context, within time.Duration) {
	if a.phase != serving {
		return
	}
	a.phase = draining
	a.throttle.end()
	a.children.tellFetchers(fetch.Finish{})
	a.closing.timer = c.After(within, closeDeadline{})
}

// linger half-closes the connection and waits for the client to close its side.
func (a *Actor) linger(c *kit.Context) {
	if !a.pipeline.replied {
		a.abort(c, endedDrained, nil)
		return
	}
	half, ok := a.socket.(interface{ CloseWrite() error })
	if !ok || !a.reading || half.CloseWrite() != nil {
		a.close(c, endedDrained, nil)
		return
	}
	a.phase = lingering
	a.closing.timer.Stop()
	a.closing.timer = c.After(lingerTime, closeDeadline{})
}

// Reset makes the next Close of a socket send a TCP RST. A client that reads EOF in place of its first
// response assumes a protocol mismatch, and some clients then give up; after a reset they reconnect. The
// caller must have no response in transit, since a reset would discard it.
func Reset(socket net.Conn) {
	if tcp, ok := socket.(interface{ SetLinger(seconds int) error }); ok {
		_ = tcp.SetLinger(0) // it fails only on a socket that is closed
	}
}

// close ends the connection at once. The actor stops when reader and writer have noticed.
func (a *Actor) close(c *kit.Context, reason string, err error) {
	if a.phase == closed {
		return
	}
	a.phase = closed
	if reason == endedDrained {
		reason = a.closing.reason
	}
	a.shared.Metrics.ended.WithLabelValues(reason).Inc()
	c.Log().Debug().Err(err).Str("reason", reason).Msg("connection closed")
	if worthLogging(reason, err) {
		a.shared.Metrics.LogDisconnect(c.Log(), reason, err)
	}
	for _, child := range c.Children() {
		c.Stop(child)
	}
	a.release()
}

// release gives back everything the connection holds, once.
func (a *Actor) release() {
	a.end()
	_ = a.socket.Close() // nothing can be done about an error
	timers := []kit.Timer{a.closing.timer, a.credential.refusal, a.credential.expiry, a.awaited.timer}
	for _, timer := range timers {
		if timer != nil {
			timer.Stop()
		}
	}
	a.injection.stop()
	a.pipeline.release(a.shared.large)
	a.produces = nil
}

// maybeStop ends the actor once it is closed and its goroutines have ended.
func (a *Actor) maybeStop(c *kit.Context) {
	if a.phase == closed && !a.reading && !a.pipeline.writing {
		c.Stop(c.Self())
	}
}

// onStopping also runs when the actor has panicked or its parent stops it, in any phase.
func (a *Actor) onStopping(c *kit.Context) {
	a.listed.Release()
	if a.phase != closed {
		if c.Failed() != nil || a.pipeline.slots.count() > 0 {
			Reset(a.accepted)
		}
		a.phase = closed
		a.shared.Metrics.ended.WithLabelValues(endedByFailure).Inc()
		a.release()
	}
}
