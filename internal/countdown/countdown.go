package countdown

import (
	"sync"
	"sync/atomic"
)

// Countdown counts the parts that are not done. Any goroutine may use it. A nil *Countdown has none.
type Countdown struct {
	left  atomic.Int64
	mu    sync.Mutex
	wakes []func()
}

// New returns a Countdown of so many parts.
func New(parts int) *Countdown {
	c := new(Countdown)
	c.left.Store(int64(parts))
	return c
}

// Done counts one part as done. The last one calls the functions of Await.
func (c *Countdown) Done() {
	if c == nil || c.left.Add(-1) != 0 {
		return
	}
	c.mu.Lock()
	wakes := c.wakes
	c.mu.Unlock()
	for _, wake := range wakes {
		wake()
	}
}

// IsOver reports whether all parts are done.
func (c *Countdown) IsOver() bool { return c == nil || c.left.Load() <= 0 }

// Await has wake called when the last part is done, and returns true. It returns false if that has happened
// already. wake must not block.
func (c *Countdown) Await(wake func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.IsOver() {
		return false
	}
	c.wakes = append(c.wakes, wake)
	return true
}
