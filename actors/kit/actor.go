package kit

import (
	"time"

	"github.com/rs/zerolog"
)

// Actor is the behaviour of an actor. Receive is called for one message at a time, never concurrently.
type Actor interface{ Receive(c *Context) }

// Lifecycle messages. They are never part of a Batch, and they overtake the messages in the mailbox.
type (
	// Started is the first message that an actor receives.
	Started struct{}
	// Stopping is received when the actor was stopped or has failed, before its children are stopped. Only
	// Stopped follows it; queued requests are refused as soon as Stopping has been handled. A failed actor
	// receives it too, so that it can close its files and connections.
	Stopping struct{}
	// Stopped is the last message that an actor receives. All its children have terminated by then.
	Stopped struct{}
	// Terminated reports that a child or a watched actor has terminated, with all its descendants. Its name
	// can be used again.
	Terminated struct{ Who Address }
	// ChildFailed reports that a child panicked with Reason, or hangs. Terminated follows when it has stopped.
	// Message is what the child was handling, for logs and tests; kit has already refused it. With a Batched
	// mailbox, Message is a Batch of the unhandled messages.
	ChildFailed struct {
		Who     Address
		Reason  any
		Message any
	}
)

// Spec describes how to create and run an actor.
type Spec struct {
	// New makes the actor. It runs in the actor's own first turn, so a panic in it fails the child and not
	// the parent.
	New func() Actor
	// Children is the supervision strategy for this actor's children.
	Children Supervision
	// Mailbox selects delivery of single messages (the default) or of batches.
	Mailbox Mailbox
	// Log is the actor's logger, which several actors may share. Nil selects the system's logger.
	Log *zerolog.Logger
	// Hang says how long the actor may take for one message, and what follows.
	Hang HangPolicy
	// Brief promises that the actor never blocks and usually needs only microseconds for a message. Each
	// message then begins with Context.HandOff, and other actors may wait for this one on the same goroutine.
	Brief bool
	// Queued is for Brief actors of which one message wakes many. At most one of all Queued actors runs for
	// each CPU, and the others wait for those goroutines. It has no effect without Brief.
	Queued bool
}

// Func adapts an ordinary function to the Actor interface.
type Func func(c *Context)

// Receive implements Actor.
func (f Func) Receive(c *Context) { f(c) }

// Context gives an actor access to its current message, its children, timers and logger. An actor has one
// Context for its lifetime and may use it only inside Receive. Values that its methods return may be kept.
type Context struct {
	cell    *cell
	message any
}

// Message returns the message that is being handled.
func (c *Context) Message() any {
	c.cell.endIfFenced()
	return c.message
}

// Self returns the actor's own address.
func (c *Context) Self() Address {
	c.step()
	return Address{c.cell}
}

// step counts one use of the Context, at which a fault with Point Middle may fire.
func (c *Context) step() {
	if m := c.cell.failure; m != nil && m.deferredFault != nil {
		m.deferredFault.step()
	}
	c.cell.endIfFenced()
}

// Parent returns the actor that spawned this one, or the zero Address for a top-level actor.
func (c *Context) Parent() Address {
	c.step()
	if c.cell.parent == nil {
		return Address{}
	}
	return Address{c.cell.parent}
}

// Children returns the children that are not terminated yet, in the order they were spawned.
func (c *Context) Children() []Address {
	cells, _ := c.cell.childrenWithHistory()
	children := make([]Address, len(cells))
	for i, child := range cells {
		children[i] = Address{child}
	}
	return children
}

// Spawn starts a child actor. It panics if another child has the name; a name is free again once Terminated
// has been received for it.
func (c *Context) Spawn(name string, spec Spec) Address {
	c.step()
	defer c.cell.release(c.cell.hold())
	return Address{c.cell.spawn(name, spec)}
}

// Stop stops an actor after its current message; queued messages are refused.
func (c *Context) Stop(a Address) {
	defer c.cell.release(c.cell.hold())
	if target := a.cell(); target != nil {
		target.mailbox.PostSystemMessage(stopMessage)
	}
}

// Poison stops an actor after it has handled the messages that are already in its mailbox.
func (c *Context) Poison(a Address) {
	defer c.cell.release(c.cell.hold())
	if target := a.cell(); target != nil {
		target.mailbox.post(poison{})
	}
}

// Watch subscribes to a Terminated message for an actor, which may also belong to a host application. If that
// actor has already terminated, the message is sent at once. Parents need not watch their children. Watching
// an Address from AddressFor has no effect.
func (c *Context) Watch(a Address) {
	defer c.cell.release(c.cell.hold())
	if target := a.cell(); target != nil {
		c.cell.watch(target)
		return
	}
	switch target := a.to.(type) {
	case hosted:
		c.cell.watchHosted(target)
	case namedActor:
		c.cell.mailbox.PostSystemMessage(terminated{who: target})
	}
}

// Unwatch cancels a Watch. Its Terminated is not delivered afterwards, even if it is already queued.
func (c *Context) Unwatch(a Address) {
	defer c.cell.release(c.cell.hold())
	if target, ok := a.to.(hosted); ok {
		c.cell.unwatch(target)
	} else if target := a.cell(); target != nil {
		c.cell.unwatch(target)
	}
}

// Now returns the time of the system's clock.
func (c *Context) Now() time.Time {
	c.step()
	return c.cell.system.clock.Now()
}

// Failed returns the message at which this actor panicked, or nil if it has not failed. kit has already
// refused that message, so an actor that responds to its waiting callers in Stopping must skip it.
func (c *Context) Failed() any {
	defer c.cell.release(c.cell.hold())
	return c.cell.failedMessage
}

// Log returns the actor's logger.
func (c *Context) Log() *zerolog.Logger {
	c.step()
	return c.cell.log
}

// System returns the system of the actor.
func (c *Context) System() *System { return c.cell.system }
