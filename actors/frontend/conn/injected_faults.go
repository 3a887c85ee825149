package conn

import (
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/share"
	"github.com/chronik-go/chronik/protocol"
)

// injection is the state of the faults that have hit the requests of a connection; see package requestfault.
//
// Invariant: a delay is in delays exactly while it holds, and none holds once the node shuts down.
type injection struct {
	delays  []*delay     // those that are not over; at most one for each request in flight
	check   kit.Reminder // sends checkDelays while there are delays
	closing bool         // No further request begins, and the connection closes once it is idle.

	pastHandshake bool                                // see notePastHandshake
	shuttingDown  bool                                // The node drains its connections, and no fault applies.
	shareSessions map[shareMember][]request.Partition // as the share actor has reported them
}

type shareMember struct{ group, member string }

// delay holds back one request or reply.
type delay struct {
	hit    *requestfault.Hit
	timer  kit.Timer // nil until the end of the batch
	isOver bool
}

// delayOver is the message of the timer of a delay.
type delayOver struct{ delay *delay }

// checkDelays is the message at which the connection looks for delays whose fault has been removed.
type checkDelays struct{}

// holds reports whether the request or reply still has to wait. d may be nil.
func (d *delay) holds() bool { return d != nil && !d.isOver }

// inject applies the fault that hits a request, if any. It reports whether it has taken charge of the
// request. Otherwise the caller begins m, which may have been changed.
func (a *Actor) inject(c *kit.Context, m *received) (taken bool) {
	if m.hit = a.match(m); m.hit == nil {
		return false
	}
	c.Log().Debug().Stringer("fault", m.hit.Fault).Msg("a fault hits a request")
	if m.hit.Action == requestfault.Delay {
		m.delay = a.injection.newDelay(m.hit)
		a.pipeline.parked = slices.Insert(a.pipeline.parked, 0, *m)
		return true
	}
	if m.hit.Closes() {
		a.beginClosing()
	}
	switch rest := m.hit.Remainder(); {
	case rest == nil && (m.hit.Action == requestfault.DropRequest || isUnanswered(m.request.Body)):
		a.drop(*m)
	case rest == nil, m.sasl != nil && m.hit.Rewrites():
		if returnsRecords(m.hit.Key) {
			a.pipeline.fetching++
		}
		a.answer(a.open(pending{request: m.request, cost: m.cost, since: c.Now()}, false), m.hit.Response(nil))
	default:
		m.request = &protocol.Request{Header: m.request.Header, Body: rest, Size: m.request.Size}
		return false
	}
	return true
}

func isUnanswered(body kmsg.Request) bool {
	produce, is := body.(*kmsg.ProduceRequest)
	return is && produce.Acks == 0
}

// match returns the fault that hits a request, or nil.
func (a *Actor) match(m *received) *requestfault.Hit {
	if a.client.Listener == image.Inside || a.injection.shuttingDown {
		return nil
	}
	env, body := a.shared.Env, m.request.Body
	if m.sasl != nil {
		key := kmsg.Key(m.request.Key)
		if m.sasl.refusal != nil || key != kmsg.SASLHandshake && key != kmsg.SASLAuthenticate {
			return nil // It fails anyway, or it is a raw SASL token, which has no header.
		}
		body = key.Request()
		body.SetVersion(m.request.Version)
	}
	return a.shared.Faults.Match(requestfault.Request{
		Node: env.NodeID, ClientID: m.request.ClientID, Body: body, Image: env.Image(),
		Partitions: a.partitionsOf(body),
	})

}

// partitionsOf returns the partitions of a request that belongs to a session.
func (a *Actor) partitionsOf(body kmsg.Request) []request.Partition {
	switch r := body.(type) {
	case *kmsg.FetchRequest:
		return a.shared.Sessions.PartitionsOf(r, a.client.Principal)
	case *kmsg.ShareFetchRequest, *kmsg.ShareAcknowledgeRequest:
		return share.PartitionsOf(r, func(group, member string) []request.Partition {
			return a.injection.shareSessions[shareMember{group, member}]
		})
	}
	return nil
}

func (f *injection) onSessionChanged(m share.SessionChanged) {
	if f.shareSessions == nil {
		f.shareSessions = map[shareMember][]request.Partition{}
	}
	member := shareMember{m.Group, m.Member}
	if f.shareSessions[member] = m.Partitions; len(m.Partitions) == 0 {
		delete(f.shareSessions, member)
	}
}

// injectReply returns the reply that takes the place of r after a fault has hit its request.
func (f *injection) injectReply(hit *requestfault.Hit, r reply, large *kit.Budget) reply {
	switch hit.Action {
	case requestfault.DropResponse:
		r.release(large)
		return reply{}
	case requestfault.DelayResponse:
		r.delay = f.newDelay(hit)
	}
	return r
}

func (f *injection) newDelay(hit *requestfault.Hit) *delay {
	d := &delay{hit: hit, isOver: f.shuttingDown}
	if !d.isOver {
		f.delays = append(f.delays, d)
	}
	return d
}

// endDelays lets the requests and replies go on whose delays are chosen.
func (f *injection) endDelays(chosen func(*delay) bool) {
	f.delays = slices.DeleteFunc(f.delays, func(d *delay) bool {
		if d.isOver = chosen(d); d.isOver && d.timer != nil {
			d.timer.Stop()
		}
		return d.isOver
	})
}

func (f *injection) onDelayOver(m delayOver) {
	f.endDelays(func(d *delay) bool { return d == m.delay })
}

// checkDelays ends the delays whose fault has been removed.
func (f *injection) checkDelays() {
	if f.endDelays(func(d *delay) bool { return d.hit.Removed() }); len(f.delays) == 0 {
		f.check.Stop()
	}
}

// stop ends all delays, so that they hold up no shutdown.
func (f *injection) stop() {
	f.shuttingDown = true
	f.endDelays(func(*delay) bool { return true })
}

// beginClosing drops the requests behind the current one, and ends the wait of the fetches before it.
func (a *Actor) beginClosing() {
	a.injection.closing = true
	for _, m := range a.pipeline.parked {
		a.drop(m)
	}
	a.pipeline.parked = nil
	a.children.tellFetchers(fetch.Hurry{})
}

// proceedInjection starts the timers of new delays, and closes the connection if a fault has asked for that.
//
// A reset could discard earlier responses, so the connection is drained. But clients take an end of file in
// place of their first response for missing TLS or SASL, and give up. They have read the responses of the
// handshake before they send another request, so a reset is safe then.
func (a *Actor) proceedInjection(c *kit.Context) {
	for _, d := range a.injection.delays {
		if d.timer == nil {
			d.timer = c.After(d.hit.Delay, delayOver{d})
		}
		if !a.injection.check.IsSet() {
			a.injection.check.Set(c, time.Second, checkDelays{})
		}
	}
	if !a.injection.closing || a.phase >= lingering || !a.pipeline.idle() {
		return
	}
	a.closing.reason = endedInjected
	if a.injection.pastHandshake {
		a.drain(c, lingerTime)
		return
	}
	resetInnermost(a.accepted)
	_ = a.accepted.Close() // The closing alert of TLS would be an end of file. An error changes nothing.
	a.close(c, endedInjected, nil)
}

// resetInnermost is Reset for the sockets of tests too, which may be in memory, and may be wrapped by types
// that have the method NetConn.
func resetInnermost(socket net.Conn) {
	switch s := socket.(type) {
	case interface{ NetConn() net.Conn }:
		resetInnermost(s.NetConn())
	case interface{ Reset() }:
		s.Reset()
	default:
		Reset(socket)
	}
}

// notePastHandshake notes a request whose response a reset could discard.
func (f *injection) notePastHandshake(p *pending, silent bool) {
	key := kmsg.Key(p.request.Key)
	isHandshake := key == kmsg.ApiVersions || key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate
	if !silent && (!isHandshake || f.closing) {
		f.pastHandshake = true
	}
}
