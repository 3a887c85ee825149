package localactor

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Drain is sent by the broker during controlled shutdown, when it forwards no new requests. The local actor
// sends one Drained to ReplyTo when every Produce and Request has had its reply, or after Within. It does
// not wait for fetches and watches.
type Drain struct {
	Within  time.Duration
	ReplyTo kit.Address
}

// Drained is the reply to Drain.
type Drained struct{}

// Refuse replies with Drained if the request cannot be delivered, because a stopped actor has no pending
// requests.
func (m Drain) Refuse(error) { m.ReplyTo.Tell(Drained{}) }

// drainExpired is the deadline of a Drain.
type drainExpired struct{}
