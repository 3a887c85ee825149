package metadata

import (
	"testing"
	"time"
)

func TestDiscoveryBacksOffOnlyWithAController(t *testing.T) {
	var s search
	for _, seconds := range []int{1, 2, 4, 8, 10, 10} {
		if s.pause = s.nextPause(true, true); s.pause != time.Duration(seconds)*time.Second {
			t.Fatalf("got %v, want %d s", s.pause, seconds)
		}
	}
	if got := s.nextPause(true, false); got != time.Second {
		t.Errorf("got %v without a controller, want 1s", got)
	}
}
