package integrity

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

var (
	seed     = flag.Uint64("seed", 1, "chooses the files and the positions of the damage")
	showLogs = flag.Bool("logs", false, "print the logs of the nodes after a failure")
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // Short-lived nodes leave much garbage on a small heap.
	os.Exit(longsuite.Main(m.Run))
}

// inVirtualTime runs a test in a bubble of testing/synctest.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	defer func() {
		if reason := recover(); reason != nil { // Goroutines that outlive one case do not end all others.
			t.Error(reason)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Minute) }) // Goroutines that only wait for a timeout can end.
		test(t)
	})
}
