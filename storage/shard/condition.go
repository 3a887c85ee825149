package shard

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// ErrStalled is Condition.Offline of a disk that hangs, and has not failed yet.
var ErrStalled = errors.New("the disk does not answer")

// Condition says whether a further disk works, and keeps callers from waiting for one that does not; see
// fs.go. Any goroutine may use it. The methods that only read accept nil, which is a disk that works.
//
//	state     entered when                                    its replicas   calls of its file systems
//	working                                                   run            run
//	stalled   the health monitor finds that it hangs          are offline    fail, except those of the WAL
//	failed    an error, or a hang that lasts; left only by    are offline    fail
//	          a restart of the node
type Condition struct {
	disk   string
	inline bool // see Layout.Inline

	failure       atomic.Pointer[error]
	stalled, slow atomic.Bool
	identified    atomic.Bool // The disk has been opened, so it must have an identity.

	mu      sync.Mutex
	running map[*call]struct{} // including those whose callers have left
	changed chan struct{}      // is closed to make waiting callers look again; nil if none waits
	limit   time.Duration
	closers []func() error // run when no call does

	hangs     bool // see SetStalled
	abandoned int  // counts the running calls that can change files, and whose callers have left
}

// Fail takes the disk offline until the node restarts, and reports whether this is its first failure.
func (c *Condition) Fail(err error) bool {
	first := c.failure.CompareAndSwap(nil, &err)
	c.update(func() {})
	return first
}

// Failure returns the first failure, or nil.
func (c *Condition) Failure() error {
	if c == nil {
		return nil
	}
	if err := c.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// SetStalled takes the disk offline, or ends that. The stall outlasts every call whose caller has left and
// that could change files which are in use again.
func (c *Condition) SetStalled(stalled bool) {
	c.update(func() {
		c.hangs = stalled
		c.reviewStall()
	})
}

// reviewStall is called with mu held.
func (c *Condition) reviewStall() { c.stalled.Store(c.hangs || c.stalled.Load() && c.abandoned > 0) }

// Offline returns the failure, ErrStalled or nil.
func (c *Condition) Offline() error {
	err := c.Failure()
	if err == nil && c != nil && c.stalled.Load() {
		return ErrStalled
	}
	return err
}

// SetSlow sets the result of Slow.
func (c *Condition) SetSlow(slow bool) { c.slow.Store(slow) }

// Slow reports whether the disk is much slower than those of the other nodes.
func (c *Condition) Slow() bool { return c != nil && c.slow.Load() }

// SetLimit makes the disk fail once a caller has waited that long from now on; 0 means never. It is for the
// start and the stop of a node, when no health monitor runs.
func (c *Condition) SetLimit(limit time.Duration) { c.update(func() { c.limit = limit }) }

// Waits returns the age of the oldest running call, and the longest one after each age has been divided by
// how much longer than a write to the WAL such a call may take on a disk that is only busy.
func (c *Condition) Waits() (oldest, weighted time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for running := range c.running {
		age := time.Since(running.begun)
		oldest, weighted = max(oldest, age), max(weighted, age/running.kind.weight())
	}
	return oldest, weighted
}

func (c *Condition) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.wake()
}

func (c *Condition) wake() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// HangError returns the failure of a disk that has not answered for a time.
func HangError(waited time.Duration) error { return fmt.Errorf("it has not answered for %v", waited) }
