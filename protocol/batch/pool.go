package batch

import (
	"sync"
	"testing"
	"time"
)

// channelPool is a sync.Pool for values that contain channels, as the coders of the zstd library do.
//
// A channel that was made inside a testing/synctest bubble belongs to it, and using it anywhere else ends the
// process. Brokers run in such bubbles in our tests and in those of chroniktest's users, so a value is never
// kept from a bubble.
type channelPool struct{ sync.Pool }

// Put keeps a value for reuse, unless the caller is in a bubble.
func (p *channelPool) Put(value any) {
	if !testing.Testing() || !inBubble() {
		p.Pool.Put(value)
	}
}

// inBubble recognizes a bubble by its clock, which has no monotonic reading for Round to strip.
func inBubble() bool {
	now := time.Now()
	return now == now.Round(0)
}
