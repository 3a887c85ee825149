package manual

import "testing"

// The recipe runs its query twice, and the page shows that the second run adds only the new record.
func TestSparkResumesFromItsCheckpoint(t *testing.T) {
	t.Parallel()
	b := startBroker(t, freeAddress(t))
	b.follow(b.recipe("integrations.md", "Load a topic into files with Spark"))
}
