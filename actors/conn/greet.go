package conn

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/protocol"
)

// lateness is how long after its request a client learns that it is turned away, at least: Kafka's
// connection.failed.authentication.delay.ms. Who tries passwords gets slow answers, and cannot tell by the
// time that they take what was wrong.
const lateness = 100 * time.Millisecond

// onIdentified stores who the client is. The principal never changes while the connection lives, but a
// re-authentication (KIP-368) can bring a token with other groups. The children that keep a copy of the
// client get the new one before their next request.
func (a *Actor) onIdentified(c *kit.Context, m identified) {
	a.client.Principal, a.client.Groups, a.client.Token = m.who.Principal, m.who.Groups, m.who.Token
	a.introduce()
	if m.who.Principal != request.Anonymous || m.way != certificateWay { // else it has shown no certificate
		a.shared.Env.Record(a.client, audit.LoggedIn, m.way, protocol.None)
	}
	a.fetcher.Tell(fetch.Reauthenticated{Client: a.client})
	a.sharer.Tell(fetch.Reauthenticated{Client: a.client})
	a.validity = m.validity
	a.checkCredential(c)
}

// certificateWay is how the audit names a login by certificate, after Kafka's name for such listeners.
const certificateWay = "SSL"

// greet sends the answer of the gate, at once or late.
func (a *Actor) greet(c *kit.Context, m received) {
	number := a.open(pending{request: m.request, cost: m.cost, since: c.Now().Add(-m.greeting.took)}, false)
	if m.greeting.refusal == nil {
		a.fill(number, reply{Frame: fetch.Frame{Bytes: m.greeting.answer}})
		return
	}
	m.cost.release()
	a.noteRefusal(c, m.greeting.way, m.greeting.refusal)
	a.refusal = c.After(max(lateness-m.greeting.took, 0), refused{slot: number, greeting: m.greeting})
}

// onRefused turns a client away: the answer leaves, and the connection closes in peace.
func (a *Actor) onRefused(c *kit.Context, m refused) {
	switch {
	case a.slots.get(m.slot) == nil: // the connection has closed
	case m.greeting.answer == nil:
		a.close(c, endedLogin, nil)
	default:
		a.fill(m.slot, reply{Frame: fetch.Frame{Bytes: m.greeting.answer}})
		a.farewell = endedLogin
		a.drain(c, a.settings.HalfCloseTimeout)
	}
}

// noteRefusal leaves a trace of a client that was turned away: more than the client learns, but no secrets.
// The way is the mechanism of its login, "" if it did not come to one.
func (a *Actor) noteRefusal(c *kit.Context, way string, refusal error) {
	claimed := a.client
	known, is := errors.AsType[*login.Error](refusal)
	if is {
		refusal = errors.New(known.Cause)
		if claimed.Principal = ""; known.User != "" {
			claimed.Principal = "User:" + known.User
		}
	}
	if way != "" {
		a.shared.Env.RecordFailedLogin(claimed, way, refusal.Error())
	}
	a.shared.Metrics.Complain(c.Log(), endedLogin, refusal)
}
