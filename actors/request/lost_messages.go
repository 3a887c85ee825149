package request

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// A request may rightly wait for minutes, so no timeout can tell that one of its messages was lost. The
// checks of this file rely on the order of a mailbox instead, and therefore never mistake a delay for a loss.

// CheckInterval is how often a waiting request is checked.
const CheckInterval = time.Second

// Check is the timer message of an actor that has waiting requests.
type Check struct{}

// Inquiry asks an actor whether it still works on a request. If not, the actor refuses the Inquiry. Otherwise
// it checks what it waits for itself, so that it needs no timer for that.
type Inquiry struct {
	Slot    uint64
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Inquiry) Refuse(error) { m.ReplyTo.Tell(Unknown{Slot: m.Slot}) }

// Unknown answers an Inquiry. It follows any response, so if the request is still open, none will come.
type Unknown struct{ Slot uint64 }

// IsReply implements kit.Reply.
func (Unknown) IsReply() {}

// Abandon asks an actor to fail its waiting requests so that their clients retry, because they may be waiting
// for an actor that hangs.
type Abandon struct{}

// Checks counts the checks since a timer was started.
type Checks int

// Overdue counts a check, and reports whether the message of a timer with the given delay should have come.
func (n *Checks) Overdue(delay time.Duration) bool {
	*n++
	return time.Duration(*n-2)*CheckInterval > delay
}

// Replies counts the replies to an actor at both ends. The zero value is ready to use.
type Replies struct {
	sent     atomic.Uint64
	received uint64 // Only the actor uses it.
}

// Barrier is a message of an actor to itself, which follows all replies that were counted before it.
type Barrier struct{ sent uint64 }

// IsReply implements kit.Reply: the last reply may have stopped the actor.
func (Barrier) IsReply() {}

// Address returns a reply address that forwards to the actor and counts. Any goroutine may call it.
func (r *Replies) Address(actor kit.Address) kit.Address {
	return kit.AddressFor(actor.ID(), func(reply any) {
		actor.Tell(reply)
		r.sent.Add(1)
	})
}

// Received counts a reply that has arrived.
func (r *Replies) Received() { r.received++ }

// Check sends the actor a Barrier if a reply is on its way or lost.
func (r *Replies) Check(c *kit.Context) {
	if sent := r.sent.Load(); sent > r.received {
		c.Self().Tell(Barrier{sent})
	}
}

// Lost reports whether a reply that was sent before the Barrier has not arrived.
func (r *Replies) Lost(m Barrier) bool { return r.received < m.sent }

// MustBeComplete fails the actor like one that hangs if a reply is lost.
func (r *Replies) MustBeComplete(c *kit.Context, m Barrier) {
	if r.Lost(m) {
		panic(&kit.HangError{Actor: c.Self().ID(), Doing: "waiting for a lost reply", For: CheckInterval})
	}
}
