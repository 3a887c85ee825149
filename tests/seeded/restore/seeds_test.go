package restore

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	shortSeeds = 4
	fullSeeds  = 40
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seedCount = flag.Uint64("seeds", 0, "how many seeds to run; 0 takes the default")
	showLogs  = flag.Bool("logs", false, "print the steps, the changes to the bucket and the logs of the nodes")
)

// expectedOutcomes occur many times in fullSeeds histories. If one is absent, the test has lost its reach.
var expectedOutcomes = []string{
	"backup succeeded", "backup succeeded despite faults", "backup failed by faults", "backup pruned",
	"backup during a transaction", "verify succeeded", "verify found damage", "tombstone purged",
	"restore equal", "restore succeeded despite faults", "restore failed by faults", "restore of an older backup",
	"restore of a restored cluster", "topic restore equal", "topic restore until a time", "import equal",
	"import equal when repeated", "cluster of three", "restored records: compacted", "restored records: plain",
	"restored records: tiered", "bare answer 404", "bare answer 400", "bare answer 403", "bare answer 200",
}

func TestSeeds(t *testing.T) {
	var mu sync.Mutex
	var sorter sharedlogtest.Counts
	count := runSeeds(t, expectedOutcomes, func(t *testing.T, seed uint64) (map[string]int, error) {
		h, err := play(t, seed)
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, strings.Join(h.lines, "\n"))
		}
		mu.Lock()
		defer mu.Unlock()
		sorter.Add(h.sorter)
		return h.outcomes, err
	})
	if t.Log(sorter); count >= fullSeeds {
		sorter.ExpectAll(t)
	}
}

// runSeeds plays the seeds of the command line in parallel, and returns their number. A full run must have
// each of the expected outcomes.
func runSeeds(t *testing.T, expected []string, play func(*testing.T, uint64) (map[string]int, error)) uint64 {
	count, test := *seedCount, t.Name()
	if count == 0 {
		if count = fullSeeds; testing.Short() {
			count = shortSeeds
		}
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // Short-lived nodes leave much garbage on a small heap.
	var mu sync.Mutex
	outcomes := map[string]int{}
	t.Run("seed", func(t *testing.T) {
		for seed := *firstSeed; seed < *firstSeed+count; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				counted, err := play(t, seed)
				if err != nil {
					t.Errorf("seed %d: %v\nrepeat: go test -tags synctests ./tests/seeded/restore -run %s -seed %[1]d -seeds 1",
						seed, err, test)
				}
				mu.Lock()
				defer mu.Unlock()
				for outcome, times := range counted {
					outcomes[outcome] += times
				}
			})
		}
	})
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		t.Logf("%7d %s", outcomes[outcome], outcome)
	}
	for _, outcome := range expected {
		if count >= fullSeeds && outcomes[outcome] == 0 {
			t.Errorf("no history has had the outcome %q", outcome)
		}
	}
	return count
}

// play runs the history of a seed in virtual time, and returns the first violation of the model.
func play(t *testing.T, seed uint64) (h *history, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), deadline)
		defer cancel()
		h = newHistory(ctx, seed)
		err = catch(h.run)
		err = errors.Join(err, catch(h.live.stop), catch(h.target.stop), h.bucket.stopService())
		time.Sleep(patience) // Virtual time ends with this function, and goroutines that sleep would never end.
	})
	return h, err
}
