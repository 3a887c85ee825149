package kit

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
)

// HostActor returns the Spec of an adapter through which a kit actor supervises an actor of the host
// application. The adapter spawns props() as its child, and forwards messages of type M to it as requests.
// All other messages, such as the responses, go to the adapter's parent. The adapter fails when the host's
// actor panics, and stops when it stops. The observers are called, on any goroutine, just before the host's
// actor receives an M, and again if it panics at one.
func HostActor[M any](props func() *HostProps, observers ...func(M)) Spec {
	isRequest := func(message any) bool {
		_, is := message.(M)
		return is
	}
	observe := func(message any) {
		if request, is := message.(M); is {
			for _, observer := range observers {
				observer(request)
			}
		}
	}
	return Spec{New: func() Actor { return &hostAdapter{props: props, isRequest: isRequest, observe: observe} }}
}

type hostAdapter struct {
	props     func() *HostProps
	isRequest func(message any) bool
	observe   func(message any)
	child     *actor.PID
}

// hostedEnded tells an adapter that the host's actor has panicked with reason, or has stopped. It is an
// ordinary message, so that the last responses of that actor are forwarded first.
type hostedEnded struct{ reason any }

// loggedPanic is a panic of a host's actor whose stack trace has been logged.
type loggedPanic struct{ reason any }

func (p loggedPanic) Error() string { return fmt.Sprint(p.reason) }

// Explained implements Explained.
func (loggedPanic) Explained() {}

// Receive implements Actor.
func (a *hostAdapter) Receive(c *Context) {
	switch m := c.Message().(type) {
	case Started:
		a.spawn(c)
	case hostedEnded:
		if m.reason != nil {
			panic(m.reason)
		}
		c.Stop(c.Self())
	case Stopping, Stopped:
	default:
		if a.isRequest(m) {
			c.cell.inner.Request(a.child, m)
		} else {
			c.Parent().Tell(m)
		}
	}
}

func (a *hostAdapter) spawn(c *Context) {
	props := a.props()
	if props == nil {
		panic("the application returned nil as the Props of its actor")
	}
	props = props.Clone(actor.WithReceiverMiddleware(a.callObservers, c.cell.logPanics))
	var err error
	if a.child, err = c.cell.inner.SpawnNamed(props, "actor"); err != nil {
		panic(err)
	}
}

func (a *hostAdapter) callObservers(next actor.ReceiverFunc) actor.ReceiverFunc {
	return func(inner actor.ReceiverContext, envelope *actor.MessageEnvelope) {
		a.observe(envelope.Message)
		next(inner, envelope)
	}
}

// logPanics is a middleware that logs the stack trace of a panic, which protoactor discards. It swallows all
// panics from Stopping on, such as one at the Terminated of a child, because protoactor would never terminate
// the actor after them.
func (c *cell) logPanics(next actor.ReceiverFunc) actor.ReceiverFunc {
	stopping := false
	return func(inner actor.ReceiverContext, envelope *actor.MessageEnvelope) {
		if _, is := envelope.Message.(*actor.Stopping); is {
			stopping = true
		}
		defer func() {
			reason := recover()
			if reason == nil {
				return
			}
			c.reportPanic(reason, envelope.Message)
			if !stopping {
				panic(loggedPanic{reason})
			}
		}()
		next(inner, envelope)
	}
}
