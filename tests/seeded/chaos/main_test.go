package chaos

import (
	"os"
	"runtime/debug"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

// TestMain has the garbage collector run less often. The live heap is small and nodes are built hundreds of times, so
// it would take a fifth of the CPU time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	os.Exit(longsuite.Main(m.Run))
}
