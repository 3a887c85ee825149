package chaos

import (
	"runtime/debug"
	"testing"
)

// TestMain has the garbage collector run less often. The live heap is small and nodes are built hundreds of times, so
// it would take a fifth of the CPU time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
