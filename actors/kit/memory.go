package kit

import (
	"context"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// Budget limits the memory that many users hold together. Requests are served in FIFO order, so small ones do
// not starve a large one. It wraps the weighted semaphore of golang.org/x/sync, and adds a count of the bytes
// in use and an error for requests that can never fit.
type Budget struct {
	semaphore *semaphore.Weighted
	total     int64
	used      atomic.Int64
}

// TooLargeError is returned by Budget.Acquire for a request that exceeds the whole budget. Waiting or
// retrying cannot help.
type TooLargeError struct{ Want, Total int64 } // bytes

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("%d bytes wanted of a budget of %d", e.Want, e.Total)
}

// NewBudget returns a Budget with the given capacity in bytes.
func NewBudget(bytes int64) *Budget {
	return &Budget{semaphore: semaphore.NewWeighted(bytes), total: bytes}
}

// TryAcquire reserves n bytes if they are free and no Acquire is waiting, and reports whether it did. It
// never blocks, so actors may call it.
func (b *Budget) TryAcquire(n int64) bool {
	mustNotBeNegative(n)
	if !b.semaphore.TryAcquire(n) {
		return false
	}
	b.used.Add(n)
	return true
}

// Acquire reserves n bytes, blocking until they are free. Actors must not call it. It returns a
// *TooLargeError if n exceeds the capacity, or the context's error if ctx ends first.
func (b *Budget) Acquire(ctx context.Context, n int64) error {
	mustNotBeNegative(n)
	if n > b.total {
		return &TooLargeError{Want: n, Total: b.total}
	}
	if err := b.semaphore.Acquire(ctx, n); err != nil {
		return fmt.Errorf("wait for %d bytes: %w", n, err)
	}
	b.used.Add(n)
	return nil
}

// Release returns n reserved bytes. It panics if more bytes are released than were reserved.
func (b *Budget) Release(n int64) {
	mustNotBeNegative(n)
	if left := b.used.Add(-n); left < 0 {
		panic(fmt.Sprintf("BUG: got %d bytes released too many, want none", -left))
	}
	b.semaphore.Release(n)
}

// Wanted reports whether a call of Acquire is waiting for memory.
func (b *Budget) Wanted() bool { return !b.semaphore.TryAcquire(0) }

// Used returns the number of bytes that are currently reserved.
func (b *Budget) Used() int64 { return b.used.Load() }

// Total returns the size of the budget in bytes.
func (b *Budget) Total() int64 { return b.total }

func mustNotBeNegative(n int64) {
	if n < 0 {
		panic(fmt.Sprintf("BUG: got %d bytes, want none or more", n))
	}
}
