package kit

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Supervision is the strategy that a parent applies when a child panics. A failed actor is always stopped. It
// is never resumed or restarted in place, because protoactor would keep its mailbox, its address and part of
// its state.
type Supervision int8

const (
	// StopAndTell stops the failed child and tells the parent with ChildFailed. It is the zero value.
	StopAndTell Supervision = iota
	// Escalate makes the parent fail too, with the child's reason: all its children are stopped with it,
	// and its own parent decides.
	Escalate
)

// HandleFailure implements protoactor's SupervisorStrategy. It runs in the parent's turn, ahead of queued
// messages and before the child's Terminated: a failed actor stops by itself once it has told its parent.
func (c *cell) HandleFailure(_ *actor.ActorSystem, parent actor.Supervisor, who *actor.PID,
	_ *actor.RestartStatistics, reason, message any,
) {
	if adapter, is := c.user.(*hostAdapter); is {
		adapter.observe(actor.UnwrapEnvelopeMessage(message)) // The host's own middleware may have panicked.
		c.mailbox.post(hostedEnded{reason})
		return
	}
	child := c.children.find(who.Id[len(c.pid.Id)+1:])
	if child == nil || child.pid != who {
		return
	}
	c.noteFailure(child.name(), reason)
	switch {
	case c.phase != alive:
	case c.escalate:
		c.phase = failed
		c.mailbox.suspend(true)
		c.kind.failures.Inc()
		level := zerolog.ErrorLevel
		if isExplained(reason) {
			level = zerolog.DebugLevel
		}
		c.log.WithLevel(level).Str("actor", c.path()).Str("child", child.path()).Str("reason", fmt.Sprint(reason)).
			Msg("actor failed because its child did")
		parent.EscalateFailure(reason, message)
		c.mailbox.PostSystemMessage(stopMessage)
	default:
		c.handle(ChildFailed{Who: Address{child}, Reason: reason, Message: message})
	}
}

// Explained marks an error that is caused by the environment and not by a bug. If an actor panics with such
// an error, kit logs it at debug level and without a stack trace.
type Explained interface {
	error
	Explained()
}

func isExplained(reason any) bool {
	err, is := reason.(error)
	if !is {
		return false
	}
	_, is = errors.AsType[Explained](err)
	return is
}

// reportPanic makes a panic known. It is called while the panic is being recovered, so that the stack shows
// where it began.
func (s *System) reportPanic(log *zerolog.Logger, kind *kind, who string, reason, message any) {
	kind.failures.Inc()
	if isExplained(reason) {
		log.Debug().Str("actor", who).Str("reason", fmt.Sprint(reason)).
			Msg("actor stopped for a known reason")
		return
	}
	log.Error().Str("actor", who).Type("handling", message).Str("reason", fmt.Sprint(reason)).
		Bytes("stack", debug.Stack()).Msg("actor failed")
}

func (c *cell) reportPanic(reason, message any) {
	c.system.reportPanic(c.log, c.kind, c.path(), reason, message)
}

// longestReason is the longest reason of a failure that is kept, in bytes; the log has all of it.
const longestReason = 300

// noteFailure remembers that the child of this name failed.
func (c *cell) noteFailure(name string, reason any) {
	text := fmt.Sprint(reason)
	text = text[:min(len(text), longestReason)]
	now := c.system.clock.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.children.failed(name, text, now)
}

// guardian supervises the actors at the top, and reports their failures to the hook only.
type guardian struct{ system *System }

// HandleFailure implements protoactor's SupervisorStrategy. It runs in the failed actor's own turn.
func (g guardian) HandleFailure(_ *actor.ActorSystem, _ actor.Supervisor, who *actor.PID,
	_ *actor.RestartStatistics, reason, _ any,
) {
	c := g.system.topLevel.find(who)
	if c == nil {
		return
	}
	if g.system.onFailure != nil {
		g.system.onFailure(Address{c}, reason)
	}
}

// NoLimit as Restarts.Limit allows any number of restarts.
const NoLimit = -1

// Restarts is the restart policy for a failing child: exponential backoff with jitter, and a limit on the
// failures in a time window. The parent calls Failed when it receives ChildFailed, and spawns a new child
// when Terminated has arrived and the backoff has passed. The zero value gives up at the first failure.
//
//	r := kit.Restarts{Limit: 5, Within: 30 * time.Second, Min: 10 * time.Millisecond, Max: time.Second}
type Restarts struct {
	Limit  int           // failures that are tolerated within the window, or NoLimit
	Within time.Duration // length of the window; 0 counts failures until Healthy is called
	Min    time.Duration // backoff after the first failure
	Max    time.Duration // upper bound of the backoff
	Random *rand.Rand    // source of the jitter; nil: kit.Random

	failures []time.Time // within the window, at most Limit+1
	streak   int         // failures since the child was last healthy
}

// Failed records a failure and returns how long to wait before the restart. ok is false if the limit is
// exceeded. The backoff starts at Min and doubles with each consecutive failure up to Max; wait is a random
// duration between half of the backoff and all of it.
func (r *Restarts) Failed(now time.Time) (wait time.Duration, ok bool) {
	r.forget(now)
	if r.Limit >= 0 {
		if len(r.failures) >= r.Limit {
			return 0, false
		}
		r.failures = append(r.failures, now)
	} else {
		r.failures = append(r.failures[:0], now)
	}
	wait = backoff.Policy{Min: r.Min, Max: r.Max}.Pause(r.streak)
	r.streak++
	return r.jitter(wait), true
}

// forget drops the failures that left the window. A child that had none for the length of a window starts
// with the shortest wait again.
func (r *Restarts) forget(now time.Time) {
	if r.Within <= 0 {
		return
	}
	r.failures = slices.DeleteFunc(r.failures, func(at time.Time) bool { return now.Sub(at) >= r.Within })
	if len(r.failures) == 0 {
		r.streak = 0
	}
}

// Healthy resets the backoff to Min; call it when the child has proved to work. Failures within the window
// still count towards Limit, because a child in a crash loop may work in between.
func (r *Restarts) Healthy() {
	r.streak = 0
	if r.Within <= 0 {
		r.failures = nil
	}
}

// jitter spreads a wait over its upper half, so that what failed together does not return together.
func (r *Restarts) jitter(wait time.Duration) time.Duration {
	if wait < 2 {
		return wait
	}
	half := int64(wait / 2)
	if r.Random != nil {
		return time.Duration(int64(wait) - r.Random.Int64N(half+1))
	}
	return time.Duration(int64(wait) - Random.Int64N(half+1))
}
