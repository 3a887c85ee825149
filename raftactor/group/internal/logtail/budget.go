package logtail

import (
	"math"
	"sync/atomic"
)

// Budget bounds the memory that all groups of a node use for entries that lagging peers may need. When it
// is exceeded, groups keep few entries and lagging peers get snapshots. A nil budget sets no bound.
type Budget struct {
	limit   int64
	used    atomic.Int64
	holders atomic.Int64 // tails that are not empty
}

// ShareDivisor sets the fraction of a budget that is shared out for entries which no peer is known to lack.
// The rest stays free for when a peer falls behind.
const ShareDivisor = 8

// NewBudget returns a budget with the given limit in bytes.
func NewBudget(bytes int64) *Budget { return &Budget{limit: bytes} }

// Used returns how many bytes all tails together hold.
func (b *Budget) Used() int64 { return b.used.Load() }

// Change records that a tail's size has changed from before to after.
func (b *Budget) Change(before, after int64) {
	if b == nil || before == after {
		return
	}
	b.used.Add(after - before)
	switch {
	case before == 0:
		b.holders.Add(1)
	case after == 0:
		b.holders.Add(-1)
	}
}

// GroupLimit returns how much one leader may keep for its lagging peers: a quarter of the budget, and at
// least the given bytes.
func (b *Budget) GroupLimit(least int64) int64 {
	if b == nil {
		return least
	}
	return max(least, b.limit/4)
}

// Holders returns the number of tails that are not empty.
func (b *Budget) Holders() int64 { return b.holders.Load() }

// Exceeded reports whether the tails together hold more than the limit.
func (b *Budget) Exceeded() bool { return b != nil && b.Used() > b.limit }

// Share returns how many bytes of old entries a group may keep. Groups that quiesced while shares were larger
// still hold theirs, so the share drops to 0 beyond twice the limit.
func (b *Budget) Share() int64 {
	switch {
	case b == nil:
		return math.MaxInt64
	case b.Used()/2 > b.limit:
		return 0
	}
	return b.limit / ShareDivisor / max(b.holders.Load(), 1)
}

// Account is what one tail has taken from a budget.
type Account struct {
	budget *Budget
	bytes  atomic.Int64 // negative after Close
}

// Close returns the bytes to the budget for good. Any goroutine may call it, even while the tail is in use.
func (a *Account) Close() { a.budget.Change(max(a.bytes.Swap(-1), 0), 0) }

func (a *Account) set(bytes int64) {
	if a == nil {
		return
	}
	if before := a.bytes.Load(); before >= 0 && a.bytes.CompareAndSwap(before, bytes) {
		a.budget.Change(before, bytes)
	}
}
