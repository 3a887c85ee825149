package kit

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
)

// Errands are goroutines that wait for something outside, such as a bucket, on behalf of one actor. They end
// with it. The zero value is ready; only the actor's turns call its methods.
type Errands struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Go runs work on a goroutine of its own, and tells the actor what ended makes of its error. A panic of work
// is such an error. Its context ends with End.
func (e *Errands) Go(c *Context, work func(context.Context) error, ended func(error) any) {
	if e.ctx == nil {
		e.ctx, e.cancel = context.WithCancel(context.Background())
	}
	ctx, self, log := e.ctx, c.Self(), *c.Log()
	e.running.Go(func() {
		var err error
		defer func() {
			if reason := recover(); reason != nil {
				err = fmt.Errorf("panic: %v", reason)
				log.Error().Err(err).Bytes("stack", debug.Stack()).Msg("an errand has failed")
			}
			self.Tell(ended(err))
		}()
		err = work(ctx)
	})
}

// End cancels all errands and waits until they have returned, so that none touches a file of a node that has
// stopped. The actor calls it at Stopped.
func (e *Errands) End() {
	if e.cancel != nil {
		e.cancel()
		e.running.Wait()
	}
}
