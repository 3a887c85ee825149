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

// failedAuthDelay is the minimum time from a request to the response that fails its authentication, like
// Kafka's connection.failed.authentication.delay.ms. It slows down password guessing, and hides timing
// differences between the causes of failure.
const failedAuthDelay = 100 * time.Millisecond

// onAuthenticated stores the client's identity. The principal never changes while the connection lives, but a
// re-authentication (KIP-368) can bring a token with other groups. The children that keep a copy of the
// client get the new one before their next request.
func (a *Actor) onAuthenticated(c *kit.Context, m authenticated) {
	a.client.Principal, a.client.Groups, a.client.Token = m.who.Principal, m.who.Groups, m.who.Token
	a.client.DirectoryUntil = m.who.DirectoryUntil()
	a.publishClient()
	// An anonymous TLS client has presented no certificate, so there is nothing to audit.
	if m.who.Principal != request.Anonymous || m.mechanism != sslMechanism {
		a.shared.Env.Record(a.client, audit.LoggedIn, m.mechanism, protocol.None)
	}
	a.children.tellFetchers(fetch.Reauthenticated{Client: a.client})
	a.credential.validity = m.validity
	a.checkCredential(c)
}

// sslMechanism is the mechanism that the audit log shows for a client certificate. It is Kafka's name for
// such listeners.
const sslMechanism = "SSL"

// respondSASL queues a response of the saslAuthenticator. A failure is delayed until failedAuthDelay has
// passed.
func (a *Actor) respondSASL(c *kit.Context, m received) {
	p := pending{request: m.request, cost: m.cost, since: c.Now().Add(-m.sasl.took), hit: m.hit}
	number := a.open(p, m.sasl.refusal == nil && m.sasl.answer == nil)
	if m.sasl.refusal == nil {
		a.fill(number, reply{Frame: fetch.Frame{Bytes: m.sasl.answer}})
		return
	}
	m.cost.release()
	a.logAuthFailure(c, m.sasl.mechanism, m.sasl.refusal)
	a.credential.refusal = c.After(max(failedAuthDelay-m.sasl.took, 0), authFailed{slot: number, sasl: m.sasl})
}

// onAuthFailed sends the delayed error response, if there is one, and closes the connection.
func (a *Actor) onAuthFailed(c *kit.Context, m authFailed) {
	switch {
	case a.pipeline.slots.get(m.slot) == nil: // the connection has closed
	case m.sasl.answer == nil:
		a.close(c, endedLogin, nil)
	default:
		a.fill(m.slot, reply{Frame: fetch.Frame{Bytes: m.sasl.answer}})
		a.closing.reason = endedLogin
		a.drain(c, a.settings.HalfCloseTimeout)
	}
}

// logAuthFailure logs and audits a failed authentication, with more detail than the client gets but without
// secrets. mechanism is empty if no exchange had begun.
func (a *Actor) logAuthFailure(c *kit.Context, mechanism string, refusal error) {
	claimed := a.client
	if known, is := errors.AsType[*login.Error](refusal); is {
		refusal = errors.New(known.Cause)
		if claimed.Principal = ""; known.User != "" {
			claimed.Principal = "User:" + known.User
		}
	}
	if mechanism != "" {
		a.shared.Env.RecordFailedLogin(claimed, mechanism, refusal.Error())
	}
	a.shared.Metrics.LogDisconnect(c.Log(), endedLogin, refusal)
}
