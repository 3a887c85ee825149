package batch

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// A coder that is reused outside of the bubble in which it was made ends the process with a fatal error.
func TestZstdWorksInOneBubbleAfterAnother(t *testing.T) {
	roundTrip := func(t *testing.T) {
		if got, err := Decompress(Zstd, compress(Zstd, 0, []byte("hello")), 5); err != nil || string(got) != "hello" {
			t.Errorf("got %q, %v", got, err)
		}
	}
	for range 3 {
		runtime.GC() // Two collections empty the pools, so that the bubble makes its own coders.
		runtime.GC()
		synctest.Test(t, roundTrip)
		synctest.Test(t, roundTrip)
		roundTrip(t)
	}
}
