package lab

import (
	"iter"
	"os"
	"testing"
	"time"
)

// Soak returns for how long a test has to go on causing faults: the duration in CHRONIK_SOAK, or 0 without
// it.
func Soak(t testing.TB) time.Duration {
	t.Helper()
	text := os.Getenv("CHRONIK_SOAK")
	if text == "" {
		return 0
	}
	soak, err := time.ParseDuration(text)
	if err != nil {
		t.Fatalf("CHRONIK_SOAK: %v", err)
	}
	return soak
}

// Rounds yields the numbers from 0 to count-1, and further ones until the time of Soak has passed. It ends
// early when the test has failed.
func Rounds(t testing.TB, count int) iter.Seq[int] {
	t.Helper()
	soak := Soak(t)
	return func(yield func(int) bool) {
		end := time.Now().Add(soak)
		for round := 0; round < count || time.Now().Before(end); round++ {
			if t.Failed() || !yield(round) {
				return
			}
		}
	}
}
