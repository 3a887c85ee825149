package erasure

import (
	"flag"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

const (
	shortSeeds = 3
	fullSeeds  = 30
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seedCount = flag.Uint64("seeds", 0, "how many seeds to run; 0 takes the default")
)

func TestSeeds(t *testing.T) {
	count := *seedCount
	if count == 0 {
		if count = fullSeeds; testing.Short() {
			count = shortSeeds
		}
	}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if leaks := play(t, seed); len(leaks) > 0 {
				t.Errorf("seed %d: deleted values have outlived the deadline: %v", seed, leaks)
			}
		})
	}
}

// play runs the history of a seed, and returns the files that have kept a deleted value for too long.
func play(t *testing.T, seed uint64) (leaks []string) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // Goroutines that sleep must end before virtual time does.
		leaks = newHistory(t, seed).run()
	})
	return leaks
}
