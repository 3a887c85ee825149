package conn

import (
	"time"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

// Drain asks a connection to take no further request, to answer those that have arrived, and to close: at
// the latest after Within. The connection answers by ending.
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

	greeting *greeting // nil unless the gate has taken it
}

// greeting is what the gate makes of a request.
type greeting struct {
	answer  []byte        // whole; nil: none
	refusal error         // why the connection closes then
	way     string        // the mechanism of a login that is over; "" if none is
	took    time.Duration // since the request has arrived
}

// identified says who the client is, before its first request or its next login is answered.
type identified struct {
	who      login.Identity
	validity login.Validity // nil for a certificate
	way      string         // the mechanism, or certificateWay
}

// gaveUp says that a client has left, whose login was to be refused.
type gaveUp struct {
	way     string
	refusal error
}

// refused says that it is time to turn a client away, whose last request has this slot.
type refused struct {
	slot     uint64
	greeting *greeting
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

// patienceEnded says that a draining or lingering connection has had its time.
type patienceEnded struct{}
