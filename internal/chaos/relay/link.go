package relay

import (
	"context"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Link is the state of the network between two machines. Several relays may share one. The zero value
// carries everything at once, and is safe for concurrent use.
type Link struct {
	mu     sync.Mutex
	delay  time.Duration
	cuts   int
	healed chan struct{} // is closed when cuts returns to 0
}

// AddDelay delays each direction further, from the next bytes on. A negative time takes a delay back.
func (l *Link) AddDelay(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay += delay
}

// Delay returns the delay of each direction.
func (l *Link) Delay() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.delay
}

// Cut lets nothing pass until heal is called. Connections stay open, and their bytes arrive afterwards, as
// TCP sends them again.
func (l *Link) Cut() (heal func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cuts++; l.cuts == 1 {
		l.healed = make(chan struct{})
	}
	return sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.cuts--; l.cuts == 0 {
			close(l.healed)
		}
	})
}

// await returns when bytes that are due at a time may pass, or when ctx ends.
func (l *Link) await(ctx context.Context, due time.Time) {
	if wait := time.Until(due); wait > 0 {
		_ = backoff.Sleep(ctx, wait) // The write that follows fails if ctx has ended.
	}
	l.mu.Lock()
	isCut, healed := l.cuts > 0, l.healed
	l.mu.Unlock()
	if isCut {
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}
}
