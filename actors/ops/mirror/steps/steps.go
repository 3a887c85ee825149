package steps

import (
	"cmp"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// Done continues after a step.
type Done = func(*kit.Context, error)

// Step does some work, and calls its Done exactly once, in this turn or in a later one.
type Step = func(*kit.Context, Done)

// ErrTimeout says that no response came in time. The request may still take effect.
var ErrTimeout = errors.New("no response in time")

// InOrder returns a step that runs others until one fails.
func InOrder(all ...Step) Step {
	return func(c *kit.Context, done Done) {
		if len(all) == 0 {
			done(c, nil)
			return
		}
		all[0](c, func(c *kit.Context, err error) {
			if err != nil {
				done(c, err)
				return
			}
			InOrder(all[1:]...)(c, done)
		})
	}
}

// Each returns a step that does something for all items, up to limit at a time. It goes on after a failure,
// and ends with the first one.
func Each[T any](items []T, limit int, do func(*kit.Context, T, Done)) Step {
	return func(c *kit.Context, done Done) {
		var first error
		var fill func(*kit.Context)
		next, running, filling := 0, 0, false
		finished := func(c *kit.Context, err error) {
			if first, running = cmp.Or(first, err), running-1; !filling {
				fill(c)
			}
		}
		fill = func(c *kit.Context) {
			for filling = true; next < len(items) && running < limit; next++ {
				running++
				do(c, items[next], finished)
			}
			if filling = false; running == 0 {
				done(c, first)
			}
		}
		fill(c)
	}
}

// Together returns a step that runs others at the same time, and ends with the first failure among them.
func Together(all ...Step) Step {
	return Each(all, len(all), func(c *kit.Context, step Step, done Done) { step(c, done) })
}

// Now returns a step that waits for nothing.
func Now(do func(*kit.Context) error) Step {
	return func(c *kit.Context, done Done) { done(c, do(c)) }
}

// Fail returns a step that ends with an error at once.
func Fail(err error) Step { return Now(func(*kit.Context) error { return err }) }

// Catch returns a step that runs another, and if that fails, ends with what handle makes of the error.
func Catch(step Step, handle func(error) error) Step {
	return func(c *kit.Context, done Done) {
		step(c, func(c *kit.Context, err error) {
			if err != nil {
				err = handle(err)
			}
			done(c, err)
		})
	}
}

// Await starts a request whose reply any goroutine may give, and calls then in a later turn: with the reply,
// or with ErrTimeout.
func Await[R any](c *kit.Context, timeout time.Duration, start func(reply func(R, error)),
	then func(*kit.Context, R, error),
) {
	var timer kit.Timer
	self, answered := c.Self(), false
	resume := func(result R, err error) kafkaclient.Continuation {
		return func(c *kit.Context) {
			if !answered {
				answered = true
				timer.Stop()
				then(c, result, err)
			}
		}
	}
	timer = c.After(timeout, resume(*new(R), ErrTimeout))
	start(func(result R, err error) { self.Tell(resume(result, err)) })
}

// Ask is Await for a message to an actor that replies with an R.
func Ask[R any](c *kit.Context, timeout time.Duration, send func(replyTo kit.Address),
	then func(*kit.Context, R, error),
) {
	Await(c, timeout, func(reply func(R, error)) {
		send(kit.AddressFor(c.Self().ID(), func(message any) { reply(message.(R), nil) }))
	}, then)
}
