package login

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// TestALoginGetsItsShareOfABusyNode: the longer a login has waited for other goroutines, the longer it computes
// before it lets them go first again.
func TestALoginGetsItsShareOfABusyNode(t *testing.T) {
	const step = 10 * time.Microsecond
	for waited, want := range map[time.Duration]time.Duration{
		0: minSlice, 10 * time.Millisecond: time.Millisecond, time.Minute: maxSlice,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := timeSlicer{queue: newTestQueue(), waited: waited}
			s.begin()
			defer s.end()
			for s.used == 0 && time.Since(s.began) < time.Second {
				time.Sleep(step)
				s.yield()
			}
			if s.used != want {
				t.Errorf("after a wait of %v it computed for %v, want %v", waited, s.used, want)
			}
		})
	}
}

// TestALoginNotesHowLongOthersHaveComputed runs in real time, because virtual time stands still while a goroutine
// yields. A slow machine only makes the noted time longer.
func TestALoginNotesHowLongOthersHaveComputed(t *testing.T) {
	const turn = time.Millisecond
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var over atomic.Bool
	var other sync.WaitGroup
	defer other.Wait()
	defer over.Store(true)
	other.Go(func() {
		for ; !over.Load(); runtime.Gosched() {
			for begun := time.Now(); time.Since(begun) < turn; {
			}
		}
	})
	s := timeSlicer{queue: NewQueue()}
	s.begin()
	defer s.end()
	for begun := time.Now(); s.waited < turn; s.yield() {
		if time.Since(begun) > kittest.Deadline {
			t.Fatalf("got a wait of %v, want at least the %v of the other goroutine", s.waited, turn)
		}
	}
}
