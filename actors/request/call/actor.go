package call

import (
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
)

// Actor runs one task. See the package comment for its card.
type Actor struct {
	task      Task
	conn      kit.Address
	slot      uint64
	questions Questions
	done      bool
}

// Spec returns the spec of an actor that runs task. The actor sends the response to conn, for the given slot
// of the connection's response queue.
func Spec(task Task, conn kit.Address, slot uint64, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{task: task, conn: conn, slot: slot} },
		Log:  log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case expired, request.Abandon:
		a.finish(c)
	case kit.Stopping:
		a.questions.cancel() // A closing connection needs no response.
	case kit.Stopped, kit.Terminated, kit.ChildFailed:
	default:
		a.onReply(c, m)
	}
}

// expired signals that the deadline of the request has passed.
type expired struct{}

func (a *Actor) onStarted(c *kit.Context) {
	a.questions.self = c.Self()
	a.task.Start(&a.questions)
	deadline := a.task.Deadline()
	if a.questions.open == 0 || deadline <= 0 {
		a.finish(c)
		return
	}
	c.After(deadline, expired{})
}

func (a *Actor) onReply(c *kit.Context, reply any) {
	if a.done {
		return
	}
	a.questions.open--
	a.task.Answer(&a.questions, reply)
	if delay := a.questions.delay; delay > 0 {
		a.questions.delay = 0
		c.After(delay, Elapsed{})
	}
	if a.questions.open == 0 {
		a.finish(c)
	}
}

// finish sends the response, at most once, and stops the actor.
func (a *Actor) finish(c *kit.Context) {
	if a.done {
		return
	}
	a.done = true
	a.conn.Tell(request.Done{Slot: a.slot, Body: a.task.Response()})
	c.Stop(c.Self())
}
