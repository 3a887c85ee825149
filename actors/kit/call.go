package kit

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// Call is an open request. Its caller gets exactly one outcome: the first reply, or the response that the
// request's Refuse makes of an error from kit. Later replies are dropped.
//
//	event                                               the error wraps
//	the receiver ends before the request is delivered   ErrStopped
//	the owner stops, panics or is fenced after that     ErrOutcomeUnknown
//	the timeout passes                                  context.DeadlineExceeded; the outcome is unknown too
//
// The owner is the actor to which the request was sent or forwarded last. A Call serves one request and must
// not be copied. It can be a field of the caller's own state, and then costs no allocation.
type Call struct {
	caller Address
	ended  atomic.Bool
	owner  atomic.Pointer[cell] // nil between two owners, and after the end

	// The lock of the owner's mailbox guards these fields.
	request        Request   // nil while the call has no owner, so that it does not retain the request's data
	deadline       time.Time // zero if there is none
	previous, next *Call

	// The sender of the message sets these fields, and then they belong to the receiver's turns.
	queued                 any // the message, until the receiver takes it out of its mailbox
	wasOwned, wasDelivered bool
}

// Call sends the request that build returns, and has its outcome sent to caller. build must put replyTo into
// the request. A timeout of 0 sets no deadline. Any goroutine may call it.
func (a Address) Call(caller Address, timeout time.Duration, build func(replyTo Address) Request) *Call {
	call := new(Call)
	call.Send(a, caller, timeout, build)
	return call
}

// Send is Address.Call for a zero Call that the caller has allocated.
func (c *Call) Send(to, caller Address, timeout time.Duration, build func(replyTo Address) Request) {
	c.caller = caller
	request := build(Address{c})
	c.send(to, timeout, request, request)
}

// send makes the receiver the first owner. If that is no actor, a calling actor keeps the deadline.
func (c *Call) send(to Address, timeout time.Duration, request Request, message any) {
	receiver := to.cell()
	owner := receiver
	if owner == nil && timeout > 0 {
		owner = c.caller.cell()
	}
	if owner != nil && timeout > 0 {
		c.deadline = owner.system.steadyClock().Now().Add(timeout)
	}
	named, isNamed := to.to.(namedActor)
	switch {
	case receiver != nil:
		if !receiver.mailbox.postCall(c, request, message) {
			receiver.undelivered(request)
		}
	case isNamed: // Tell would look the name up again, and might find an actor that then does not own the call.
		system := named.system()
		system.undelivered(system.metrics.kind(named.name), named.path(), request)
	default:
		if !c.deadline.IsZero() {
			owner.mailbox.postCall(c, request, nil)
		}
		if _, refuses := message.(Request); !to.tell(message) && !refuses {
			request.Refuse(refusedError{who: to.ID()})
		}
	}
}

// Forward sends a request that the calling actor has received, and passes its ownership on. replyTo is the
// request's reply address. If that is not the address of a Call, Forward is the same as Tell.
func (a Address) Forward(request Request, replyTo Address) {
	call, isCall := replyTo.to.(*Call)
	receiver := a.cell()
	if _, isNamed := a.to.(namedActor); !isCall || receiver == nil && !isNamed || callerIsFenced() {
		a.Tell(request)
		return
	}
	original := call.disown()
	if original == nil && !call.wasOwned {
		original = request // The call has reached a function, which owns nothing.
	}
	switch {
	case original == nil: // The call has had its outcome, but a message to a live actor is never lost.
		a.Tell(request)
	case receiver == nil || !receiver.mailbox.postCall(call, original, request):
		original.Refuse(refusedError{who: a.ID(), delivered: call.wasDelivered})
	}
}

// Cancel ends the call without an outcome. The receiver may handle the request all the same.
func (c *Call) Cancel() { c.end() }

// CancelCall cancels the Call that a is the reply address of, if any. An owner uses it for a request that its
// caller has withdrawn.
func (a Address) CancelCall() {
	if call, is := a.to.(*Call); is {
		call.end()
	}
}

// end reports whether the call was still open.
func (c *Call) end() bool {
	if c.ended.Swap(true) {
		return false
	}
	c.disown()
	return true
}

// deliver implements recipient.
func (c *Call) deliver(reply any) bool {
	if !c.end() || c.caller.IsZero() {
		refuseNowhere(reply)
		return false
	}
	// The call has ended, so this reply must arrive even if its sender is fenced from now on.
	if caller := c.caller.cell(); caller != nil && caller.mailbox.postOutcome(reply) {
		return true
	}
	return c.caller.to.deliver(reply)
}

func (c *Call) path() string { return c.caller.ID() }

// disown takes the call from its owner, and returns its request. That is nil if the call had no owner.
func (c *Call) disown() Request {
	owner := c.owner.Load()
	if owner == nil {
		return nil
	}
	owner.mailbox.mu.Lock()
	defer owner.mailbox.mu.Unlock()
	if c.owner.Load() != owner {
		return nil
	}
	return owner.mailbox.calls.remove(c)
}

// open returns the message of a call that has reached the head of its mailbox.
func (c *Call) open() (message any) {
	message, c.queued, c.wasDelivered = c.queued, nil, true
	return message
}

// refuseQueued handles a call that is in a mailbox when that closes.
func (c *Call) refuseQueued(receiver *cell) {
	err := refusedError{who: receiver.path(), delivered: c.wasDelivered}
	if c.queued = nil; !c.ended.Load() {
		if request := c.disown(); request != nil {
			receiver.system.refuse(receiver.kind, request, err)
		}
	}
}

// steadyClock returns the clock of deadlines, which the steps of a SetClock do not move.
func (s *System) steadyClock() Clock {
	if stepped, is := s.clock.(*SetClock); is {
		return stepped.of
	}
	return s.clock
}

// timeoutError names the owner of a call whose timeout has passed.
type timeoutError struct{ who string }

func (e timeoutError) Error() string { return fmt.Sprintf("actor %s has not answered in time", e.who) }

func (timeoutError) Unwrap() error { return context.DeadlineExceeded }
