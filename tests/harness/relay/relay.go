package relay

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/relay"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// Relay forwards the connections to one address.
type Relay struct {
	relay.Relay
	t testing.TB
}

// New returns a relay that refuses connections until PointTo.
func New(t testing.TB) *Relay {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	r := &Relay{relay.Relay{Address: address, Link: new(relay.Link)}, t}
	t.Cleanup(r.Refuse)
	return r
}

// PointTo closes all connections, and forwards new ones to the target.
func (r *Relay) PointTo(target string) {
	r.t.Helper()
	if err := r.Open(target); err != nil {
		r.t.Fatal(err)
	}
}

// SetRoundTrip delays each direction by half of that time, from the next bytes on.
func (r *Relay) SetRoundTrip(roundTrip time.Duration) { r.Link.AddDelay(roundTrip/2 - r.Link.Delay()) }
