package replicamanager

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// nameCleaner is the child that compacts logs; no replica bears such a name.
const nameCleaner = "cleaner"

// cleanerRestarts is the restart backoff of the log cleaner. It has no limit, because compacted logs only
// grow without a cleaner. A cleaner that keeps failing does so on the same log, so the backoff quickly
// rises to the longest delay that compaction can tolerate.
var cleanerRestarts = kit.Restarts{
	Limit: kit.NoLimit, Within: time.Minute, Min: 50 * time.Millisecond, Max: 10 * time.Second,
}

// clean is the timer message that restarts the cleaner after its backoff.
type clean struct{}

// spawnCleaner starts the log cleaner, if compaction is enabled on this node.
func (a *Actor) spawnCleaner(c *kit.Context) {
	if a.options.Cleaner != nil {
		c.Spawn(nameCleaner, a.cleaner)
	}
}
