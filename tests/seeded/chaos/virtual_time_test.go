package chaos

import (
	"testing"

	"github.com/chronik-go/chronik/chroniktest"
)

// inVirtualTime is like inBubble, and runs in parallel with other tests.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	inBubble(t, test)
}

// runInVirtualTime runs a subtest with inVirtualTime.
func runInVirtualTime(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { inVirtualTime(t, test) })
}

// inBubble runs a test with chroniktest.InVirtualTime, or skips it without the build tag that franz-go needs.
func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if !channelMutexes {
		t.Skip("needs -tags synctests, without which a mutex of franz-go stops the virtual clock")
	}
	chroniktest.InVirtualTime(t, test)
}
