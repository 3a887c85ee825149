package eventstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest"
)

// Each name has an incarnation in each of two processes. The short timeout leaves outcomes unknown.
func TestRivalsKeepOneHistoryWhileNodesFail(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		options := Options{Partitions: 3, Timeout: time.Second}
		open(t, b, Options{Partitions: 3})
		stores := []*Store{open(t, b, options), open(t, b, options)}
		var stop atomic.Bool
		var conflicts, timeouts atomic.Int64
		var acknowledged [8][][]string // by writer, its state after each write
		var writers sync.WaitGroup
		for i := range acknowledged {
			writers.Go(func() {
				for serial := 0; !stop.Load(); {
					err := try(func() {
						for j := recoverJournal(stores[i%2], fmt.Sprint(i/2)); !stop.Load(); {
							serial++
							acknowledged[i] = append(acknowledged[i], j.add(fmt.Sprint(i, "-", serial)).events)
							if len(j.events)%5 == 0 {
								j.snapshot()
							}
							time.Sleep(time.Duration(200+300*(i%2)) * time.Millisecond)
						}
					})
					switch {
					case errors.Is(err, ErrConflict):
						conflicts.Add(1)
					case errors.Is(err, context.DeadlineExceeded):
						timeouts.Add(1)
					case err != nil:
						t.Error(err)
						return
					}
				}
			})
		}
		for node := int32(1); node <= 3; node++ {
			for _, step := range []func(...int32){b.Kill, b.Restart, b.Cut, b.Heal} {
				time.Sleep(4 * time.Second)
				step(node)
			}
		}
		stop.Store(true)
		writers.Wait()
		b.Restart()
		s := open(t, b, Options{})
		for i, states := range acknowledged {
			final := recoverJournal(s, fmt.Sprint(i/2)).events
			if len(states) == 0 || len(slices.Compact(slices.Sorted(slices.Values(final)))) != len(final) {
				t.Fatalf("writer %d wrote nothing, or an event is repeated: %q", i, final)
			}
			for _, state := range states {
				if len(state) > len(final) || !slices.Equal(state, final[:len(state)]) {
					t.Fatalf("writer %d had the state %q, which is no prefix of %q", i, state, final)
				}
			}
		}
		if conflicts.Load() == 0 || timeouts.Load() == 0 {
			t.Errorf("got %d conflicts and %d timeouts, want some of each", conflicts.Load(), timeouts.Load())
		}
	}, chroniktest.Nodes(3))
}
