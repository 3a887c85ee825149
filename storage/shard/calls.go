package shard

import (
	"fmt"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
)

// A goroutine cannot be taken out of a system call. So each call to a further disk runs on a goroutine of its
// own, and its caller can leave with an error. To the code above, a disk that hangs is one that fails.

// kind classifies the calls of a file system.
type kind uint8

const (
	reading kind = iota // has no effect
	naming              // creates, renames or removes
	writing             // also syncs
	closing
)

// weight is how many times as long as a write to the WAL a call may take before its disk counts as stalled.
// With the default of 1.5 s for that write, a write may take 7.5 s and any other call 3 s.
func (k kind) weight() time.Duration {
	if k == writing {
		return 5
	}
	return 2
}

const (
	// maxStalledCalls bounds the threads that a stalled disk holds. Further callers wait without one.
	maxStalledCalls = 256
	// closeTime is how long a caller waits for a file of an offline disk to close.
	closeTime = time.Second
	// limitSlices divides a limit, so that a pause of the process does not use it up.
	limitSlices = 10
)

type call struct {
	kind    kind
	patient bool // The caller stays while the disk is stalled.
	run     func()
	undo    func() // runs after run, if the caller has left
	done    chan struct{}

	begun       time.Time // zero until it runs
	ended, left bool
	panicked    any
}

// notReadError is the error of a read from an offline disk. It matches EMFILE, which all readers of files
// take for a shortage that passes. Any other error would make them report the file as damaged.
type notReadError struct{ error }

func (e notReadError) Is(target error) bool { return target == syscall.EMFILE }

func (e notReadError) Unwrap() error { return e.error }

// refusal returns why the caller has to leave, or nil.
func (c *Condition) refusal(next *call) error {
	err := c.Offline()
	if err == nil || next.kind == closing || next.patient && err == ErrStalled {
		return nil
	}
	if err = fmt.Errorf("disk is offline: %w", err); next.kind == reading {
		return notReadError{err}
	}
	return err
}

// do returns nil when the call has run. After an error it may still run, or have run.
func (c *Condition) do(next *call) error {
	liveness.Advance()
	if c.inline {
		err := c.refusal(next)
		if err == nil {
			next.run()
		}
		return err
	}
	next.done = make(chan struct{})
	for slice := 0; ; {
		changed, limit, err := c.advance(next)
		if err != nil {
			return err
		}
		closes := next.kind == closing && c.Offline() != nil
		if closes {
			limit = closeTime
		}
		var expired <-chan time.Time
		if limit > 0 {
			expired = time.After(limit / limitSlices)
		}
		select {
		case <-next.done:
			if next.panicked != nil {
				panic(next.panicked)
			}
			return nil
		case <-changed:
		case <-expired:
			if slice++; slice >= limitSlices && closes {
				return ErrStalled
			} else if slice >= limitSlices {
				c.Fail(HangError(limit))
			}
		}
	}
}

// advance starts a call if it may run. It returns what to wait for besides it, or why the caller leaves.
func (c *Condition) advance(next *call) (changed <-chan struct{}, limit time.Duration, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if next.ended {
		return nil, 0, nil
	}
	if err := c.refusal(next); err != nil {
		if next.left = true; !next.begun.IsZero() && next.kind != reading {
			c.abandoned++
		}
		return nil, 0, err
	}
	if next.begun.IsZero() && (!c.stalled.Load() || len(c.running) < maxStalledCalls) {
		if c.running == nil {
			c.running = map[*call]struct{}{}
		}
		next.begun, c.running[next] = time.Now(), struct{}{}
		go c.execute(next)
	}
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed, c.limit, nil
}

func (c *Condition) execute(running *call) {
	defer func() {
		running.panicked = recover()
		c.mu.Lock()
		running.ended = true
		delete(c.running, running)
		left, closers := running.left, []func() error(nil)
		if len(c.running) == 0 {
			closers, c.closers = c.closers, nil
		}
		if c.stalled.Load() {
			c.wake()
		}
		if left && running.kind != reading {
			c.abandoned--
			c.reviewStall()
		}
		c.mu.Unlock()
		close(running.done)
		if left && running.undo != nil {
			running.undo()
		}
		for _, closer := range closers {
			_ = closer() // Nobody waits for the result, and closing loses nothing.
		}
	}()
	running.run()
}

// close closes a file. On an offline disk that waits for the running calls, without the caller. So the lock
// of a directory is held for as long as a write may still arrive there.
func (c *Condition) close(closer func() error) error {
	c.mu.Lock()
	later := c.Offline() != nil && len(c.running) > 0
	if later {
		c.closers = append(c.closers, closer)
	}
	c.mu.Unlock()
	if later {
		return nil
	}
	return view{condition: c}.run(closing, closer)
}
