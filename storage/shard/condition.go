package shard

import "sync/atomic"

// Condition says whether a disk has failed. Any goroutine may use it.
type Condition struct{ failure atomic.Pointer[error] }

// Fail takes the disk offline until the node restarts, and reports whether this is its first failure.
func (c *Condition) Fail(err error) bool { return c.failure.CompareAndSwap(nil, &err) }

// Failure returns the first failure, or nil. The condition may be nil.
func (c *Condition) Failure() error {
	if c == nil {
		return nil
	}
	if err := c.failure.Load(); err != nil {
		return *err
	}
	return nil
}
