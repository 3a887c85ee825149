package kit

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
)

// BackgroundTasks runs goroutines that do blocking work for one actor, such as requests to object storage.
// The zero value is ready to use. Its methods may be called only in the actor's turns.
type BackgroundTasks struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Go runs work on a new goroutine. When work returns, Go calls ended with its error and sends the result to
// the actor. A panic in work is logged and converted to an error. End cancels the context of work, and so
// does the replacement of the actor.
func (e *BackgroundTasks) Go(c *Context, work func(context.Context) error, ended func(error) any) {
	if e.ctx == nil {
		e.ctx, e.cancel = context.WithCancel(context.Background())
		c.OnReplace(e.cancel)
	}
	ctx, self, log := e.ctx, c.Self(), *c.Log()
	e.running.Go(func() {
		var err error
		defer func() {
			if reason := recover(); reason != nil {
				err = fmt.Errorf("panic: %v", reason)
				log.Error().Err(err).Bytes("stack", debug.Stack()).Msg("a background task has failed")
			}
			self.Tell(ended(err))
		}()
		err = work(ctx)
	})
}

// End cancels all tasks and waits until they have returned, so that none touches a file of a node that has
// stopped. The actor calls it when it receives Stopped.
func (e *BackgroundTasks) End() {
	if e.cancel != nil {
		e.cancel()
		e.running.Wait()
	}
}
