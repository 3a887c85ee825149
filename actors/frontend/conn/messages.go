package conn

import (
	"time"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

// Drain asks a connection to accept no further request, to respond to its outstanding requests, and to
// close, at the latest after Within. It has no reply; the actor terminates.
type Drain struct {
	Within time.Duration
}

// CheckCredential asks a connection to close if the credential of its client was revoked or has expired.
type CheckCredential struct{}

// kill asks a connection to close at once.
type kill struct{}

// received brings one request from the reader. Its memory has been taken from the budget.
type received struct {
	request *protocol.Request // nil if there is an err
	err     error             // why it cannot be answered
	bytes   int64             // of its frame
	cost    *cost

	sasl *saslResponse // nil unless the saslAuthenticator has handled the request

	hit   *requestfault.Hit // the fault that has hit the request, or nil
	delay *delay
}

// saslResponse is the part of a saslResult that the actor needs in order to respond.
type saslResponse struct {
	answer    []byte        // the encoded response; nil: none
	refusal   error         // if set, the connection closes after the response
	mechanism string        // set if the authentication has succeeded or failed
	took      time.Duration // since the request has arrived
}

// authenticated carries the client's identity. It arrives before the final SASL response and before any
// request that uses the identity.
type authenticated struct {
	who       login.Identity
	validity  login.Validity // nil for a certificate
	mechanism string         // the mechanism, or sslMechanism
}

// authAbandoned says that a client has disconnected in the middle of a failing authentication.
type authAbandoned struct {
	mechanism string
	refusal   error
}

// authFailed says that failedAuthDelay has passed for the request in slot.
type authFailed struct {
	slot uint64
	sasl *saslResponse
}

// Refuse gives the memory back when the connection is gone.
func (m received) Refuse(error) { m.cost.release() }

// readEnded says that the reader is done, and why. It comes once and last.
type readEnded struct {
	err error
}

// flushed says that the writer has finished its replies. It has released them.
type flushed struct {
	load load
	err  error
}

// closeDeadline is the deadline of a draining or lingering connection.
type closeDeadline struct{}
