//test:race

package throttle

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/raftactor/applier"
)

const chunk = 1 << 20

// chunks is a source of so many chunks that are there at once.
type chunks struct{ left int }

func (p *chunks) Next() ([]byte, error) {
	if p.left == 0 {
		return nil, io.EOF
	}
	p.left--
	return make([]byte, chunk), nil
}

func (*chunks) Close() {}

func drain(t *testing.T, source applier.SnapshotSource) {
	t.Helper()
	for {
		if _, err := source.Next(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Error(err)
			return
		}
	}
}

func about(t *testing.T, what string, got, want time.Duration) {
	t.Helper()
	if got < want*95/100 || got > want*105/100 {
		t.Errorf("%s took %v, want %v", what, got, want)
	}
}

func TestCopiesShareTheirRate(t *testing.T) {
	for _, copies := range []int{1, 4} {
		synctest.Test(t, func(t *testing.T) {
			var throttle Throttle
			var all sync.WaitGroup
			begin := time.Now()
			for range copies {
				slow := throttle.Slow(t.Context(), &chunks{left: 20}, func() (int64, bool) { return 2 * chunk, true })
				all.Go(func() { drain(t, slow) })
			}
			all.Wait()
			about(t, "20 MiB each at 2 MiB/s", time.Since(begin), time.Duration(copies)*10*time.Second)
		})
	}
}

func TestWhoIsNotThrottledWaitsForNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var throttle Throttle
		ctx, cancel := context.WithCancel(t.Context())
		slow := throttle.Slow(ctx, &chunks{left: 1}, func() (int64, bool) { return 1, true })
		ended := make(chan error)
		go func() {
			_, err := slow.Next()
			ended <- err
		}()
		synctest.Wait()
		begin := time.Now()
		drain(t, throttle.Slow(t.Context(), &chunks{left: 100}, func() (int64, bool) { return 0, false }))
		if took := time.Since(begin); took != 0 {
			t.Errorf("100 MiB without a limit took %v", took)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("a copy that is given up ends with %v", err)
		}
	})
}

// TestACopyFollowsItsLimit: people raise a rate because a copy takes too long, and take it away at last.
func TestACopyFollowsItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var throttle Throttle
		var rate atomic.Int64 // 0 lets nothing through
		begin := time.Now()
		done := make(chan struct{})
		go func() {
			defer close(done)
			drain(t, throttle.Slow(t.Context(), &chunks{left: 20}, func() (int64, bool) { return rate.Load(), true }))
		}()
		time.Sleep(10 * time.Second)
		rate.Store(1)
		time.Sleep(5 * time.Second)
		rate.Store(4 * chunk)
		<-done
		about(t, "5 s at 1 B/s after 10 s of nothing, and 20 MiB at 4 MiB/s", time.Since(begin), 20*time.Second)
	})
}
