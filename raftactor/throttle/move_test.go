package throttle

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestMovesShareTheRatesOfSenderAndReceiver(t *testing.T) {
	for _, c := range []struct{ senders, incoming int }{{1, 1}, {1, 4}, {4, 4}} {
		synctest.Test(t, func(t *testing.T) {
			senders, begin := make([]Throttle, c.senders), time.Now()
			move := Move{PerSecond: 2 * chunk, Incoming: int64(c.incoming), Exempt: func(int64) int64 { return 0 }}
			var all sync.WaitGroup
			for i := range 4 {
				slow := senders[i%c.senders].SlowMove(t.Context(), &chunks{left: 5},
					func() (Move, bool) { return move, true })
				all.Go(func() { drain(t, slow) })
			}
			all.Wait()
			about(t, fmt.Sprintf("%+v: 20 MiB at 2 MiB/s", c), time.Since(begin), 10*time.Second)
		})
	}
}

// Each transfer ends where the log ended at its start, and the next one first waits for a slot.
func TestMoveCompletesAlthoughProducersAreFaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const stored, writtenPerSecond = 20, 5 // in chunks
		var throttle Throttle
		var growth Growth
		begin := time.Now()
		end := func() int { return stored + int(time.Since(begin).Seconds()*writtenPerSecond) }
		move := Move{PerSecond: chunk, Incoming: 1, Exempt: func(bytes int64) int64 {
			return growth.Exempt(int64(end())*chunk, bytes)
		}}
		var copying time.Duration
		for copied, transfers := 0, 0; copied < end(); transfers++ {
			if transfers == 30 {
				t.Fatalf("the replica still lacks %d MiB", end()-copied)
			}
			if transfers > 0 {
				time.Sleep(time.Second)
			}
			lag, from := end()-copied, time.Now()
			drain(t, throttle.SlowMove(t.Context(), &chunks{left: lag}, func() (Move, bool) { return move, true }))
			copied, copying = copied+lag, copying+time.Since(from)
		}
		about(t, "20 stored MiB at 1 MiB/s", copying, stored*time.Second)
	})
}
