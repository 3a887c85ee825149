package load

import (
	"context"
	"sync"
	"time"
)

// Pace slows down clients that would otherwise use all of the processor, except during a burst. A test causes
// its fault at the end of a burst, so that the fault meets requests in flight although the clients are idle
// most of the time.
type Pace struct {
	pause time.Duration

	mu    sync.Mutex
	burst chan struct{} // It is closed during a burst.
}

// NewPace returns a pace with the given pause between two steps of a client.
func NewPace(pause time.Duration) *Pace { return &Pace{pause: pause, burst: make(chan struct{})} }

// Wait returns after the pause, during a burst, or when the context ends, whichever comes first.
func (p *Pace) Wait(ctx context.Context) {
	p.mu.Lock()
	burst := p.burst
	p.mu.Unlock()
	select {
	case <-burst:
	case <-time.After(p.pause):
	case <-ctx.Done():
	}
}

// Burst lets the clients run without pauses while it calls the function. Bursts must not overlap.
func (p *Pace) Burst(during func()) {
	close(p.burst)
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.burst = make(chan struct{})
	}()
	during()
}
