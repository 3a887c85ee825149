package walactor

import (
	"testing"
	"time"
)

func TestOnlyASlowDiskOverlapsSmallFrames(t *testing.T) {
	f := newInflightFrames(0)
	for i := range 1000 { // Seven of eight fsyncs wait for a CPU.
		if f.note(slowSync/5 + time.Duration(i%8)*time.Millisecond); f.isSlow() {
			t.Fatalf("the disk counts as slow after fsync %d", i)
		}
	}
	for range recentSyncs {
		f.note(2 * slowSync)
	}
	if !f.isSlow() {
		t.Error("the disk counts as fast after slow fsyncs only")
	}
}
