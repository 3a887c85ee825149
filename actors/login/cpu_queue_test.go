//test:race

package login

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const work = time.Millisecond

// newTestQueue returns that of a machine with two cores, where sleep is work.
func newTestQueue() *Queue {
	q, began := NewQueue(), time.Now()
	q.concurrency, q.rate, q.clock = 1, 0.2, func() time.Duration { return time.Since(began) }
	return q
}

// load keeps as many wrong logins waiting as there are addresses, each of which begins anew when it is done.
func load(ctx context.Context, q *Queue, from []netip.Addr, done *atomic.Int64) {
	for _, address := range from {
		go func() {
			for ctx.Err() == nil {
				if q.do(ctx, address, func(func()) { time.Sleep(work) }) {
					done.Add(1)
				}
			}
		}()
	}
}

func addresses(text string, many int) []netip.Addr {
	all := make([]netip.Addr, many)
	for i := range all {
		all[i] = netip.MustParseAddr(text)
	}
	return all
}

func TestLoginsUseNoMoreThanTheirShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newTestQueue()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var done atomic.Int64
		load(ctx, q, addresses("10.0.0.1", 500), &done)
		time.Sleep(10 * time.Second)
		if used := time.Duration(done.Load()) * work; used < 2*time.Second || used > 2*time.Second+2*burst {
			t.Errorf("logins used %v in 10 s, want a fifth of it", used)
		}
		cancel()
		time.Sleep(time.Second) // for those that compute
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.waiting != 0 || q.running != 0 || len(q.queues) != 0 || len(q.order) != 0 {
			t.Errorf("after the end %d wait, %d run, %d lines", q.waiting, q.running, len(q.queues))
		}
	})
}

func TestOneAddressDoesNotHoldUpOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newTestQueue()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var done atomic.Int64
		load(ctx, q, addresses("10.0.0.1", 1000), &done)
		load(ctx, q, []netip.Addr{netip.MustParseAddr("fe80::1"), netip.MustParseAddr("fe80::2")}, &done)
		time.Sleep(5 * time.Second)
		for range 10 {
			began := time.Now()
			if !q.do(ctx, netip.MustParseAddr("10.0.0.2"), func(func()) {}) {
				t.Fatal("its turn did not come")
			}
			if took := time.Since(began); took > 4*work*5 {
				t.Errorf("another address waited %v", took)
			}
		}
		cancel()
		time.Sleep(time.Second) // for those that compute
	})
}

func TestOneAddressDoesNotFillTheQueueForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newTestQueue()
		ctx, cancel := context.WithCancel(t.Context())
		for range maxWaiting + 5 {
			go q.do(ctx, netip.MustParseAddr("10.0.0.1"), func(func()) { time.Sleep(work) })
		}
		synctest.Wait()
		if !q.do(ctx, netip.MustParseAddr("10.0.0.2"), func(func()) {}) {
			t.Error("another address was turned away")
		}
		cancel()
		time.Sleep(time.Second) // for those that compute
	})
}

func TestAQueueThatIsFullTurnsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue()
		q.concurrency = 0
		var away atomic.Int64
		for range maxWaiting + 5 {
			go func() {
				if !q.do(t.Context(), netip.Addr{}, func(func()) {}) {
					away.Add(1)
				}
			}()
		}
		synctest.Wait()
		if away.Load() != 5 {
			t.Errorf("%d were turned away at once, want 5", away.Load())
		}
		time.Sleep(maxWait)
		synctest.Wait()
		if away.Load() != maxWaiting+5 {
			t.Errorf("%d gave up, want all", away.Load())
		}
	})
}

// TestALongLoginLetsOthersGoFirst: one that takes long is cut into slices, with pauses as soon as the share is used.
func TestALongLoginLetsOthersGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, began := newTestQueue(), time.Now()
		const long = burst + 100*time.Millisecond
		q.do(t.Context(), netip.Addr{}, func(yield func()) {
			for range long / (minSlice / 10) {
				time.Sleep(minSlice / 10)
				yield()
			}
		})
		// What exceeds the burst takes five times as long as it computes.
		if took := time.Since(began); took < 480*time.Millisecond || took > 550*time.Millisecond {
			t.Errorf("it took %v, want half a second", took)
		}
		if q.balance < -2*minSlice {
			t.Errorf("%v more were used than allowed", -q.balance)
		}
	})
}

// TestWhoWouldWaitTooLongIsTurnedAway at once, as soon as it is known what logins cost, and others are let in.
func TestWhoWouldWaitTooLongIsTurnedAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newTestQueue()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var done, away atomic.Int64
		const cost = 10 * time.Millisecond // so that 200 have their turn in ten seconds
		flood := func() {
			for range 1000 {
				go func() {
					if q.do(ctx, netip.MustParseAddr("10.0.0.1"), func(func()) { time.Sleep(cost) }) {
						done.Add(1)
					} else if ctx.Err() == nil {
						away.Add(1)
					}
				}()
			}
		}
		flood()
		time.Sleep(2 * maxWait) // the first thousand had to find out
		done.Store(0)
		away.Store(0)
		flood()
		synctest.Wait()
		if turned := away.Load(); turned < 700 || turned > 900 {
			t.Errorf("%d of 1000 were turned away at once, want about 800", turned)
		}
		if !q.do(ctx, netip.MustParseAddr("10.0.0.2"), func(func()) {}) {
			t.Error("another address was turned away")
		}
		time.Sleep(maxWait + time.Second)
		if done.Load() < 150 {
			t.Errorf("%d had their turn", done.Load())
		}
	})
}
