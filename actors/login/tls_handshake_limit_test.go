package login

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// newTestAuthenticator returns that of a machine with two cores.
func newTestAuthenticator() *Authenticator {
	b := New(Options{})
	q := b.options.Queue.handshakes
	q.concurrency, q.rate = 1, 0.2
	return b
}

// flood begins 500 handshakes a second, none of which leads to a login, until ctx ends.
func flood(ctx context.Context, b *Authenticator, from netip.Addr, made *atomic.Int64) {
	for ctx.Err() == nil {
		go func() {
			if _, ok := b.AwaitHandshake(ctx, from); ok {
				made.Add(1)
			}
		}()
		time.Sleep(2 * time.Millisecond)
	}
}

func TestHandshakesWithoutALoginUseNoMoreThanTheirShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, made := newTestAuthenticator(), new(atomic.Int64)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		var all sync.WaitGroup
		all.Go(func() { flood(ctx, b, netip.MustParseAddr("10.0.0.1"), made) })

		time.Sleep(20 * time.Second)
		begun := time.Now()
		_, ok := b.AwaitHandshake(ctx, netip.MustParseAddr("10.0.0.2"))
		if took := time.Since(begun); !ok || took > 50*time.Millisecond {
			t.Errorf("another address: %t after %v, want its handshake within a few turns", ok, took)
		}
		all.Wait()
		used := time.Duration(made.Load()) * handshakeCost
		if used < 6*time.Second || used > 6*time.Second+2*burst {
			t.Errorf("handshakes used %v in 30 s, want a fifth of it", used)
		}
	})
}

func TestClientsThatLogInDoNotWaitForTheShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients, login = 1500, 5 * time.Millisecond
		b, begun := newTestAuthenticator(), time.Now()
		var all sync.WaitGroup
		for range clients {
			all.Go(func() {
				refund, ok := b.AwaitHandshake(t.Context(), netip.MustParseAddr("10.0.0.1"))
				if !ok {
					t.Error("a client was turned away")
					return
				}
				time.Sleep(login)
				refund()
			})
		}
		all.Wait()
		if took := time.Since(begun); took > 20*login {
			t.Errorf("%d clients came in within %v, want a hundred at a time", clients, took)
		}
	})
}

// Who would wait in vain holds a connection and its memory meanwhile.
func TestAFloodOfHandshakesIsTurnedAwayAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestAuthenticator()
		ctx, cancel := context.WithTimeout(t.Context(), 9*time.Second)
		defer cancel()
		var all sync.WaitGroup
		all.Go(func() { flood(ctx, b, netip.MustParseAddr("10.0.0.1"), new(atomic.Int64)) })
		time.Sleep(8 * time.Second)
		q := b.options.Queue.handshakes
		q.mu.Lock()
		if q.waiting > 1010 {
			t.Errorf("%d wait, want only the thousand whose turn comes within %v", q.waiting, maxWait)
		}
		q.mu.Unlock()
		all.Wait()
	})
}
