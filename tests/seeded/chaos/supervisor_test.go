package chaos

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// sizes are those of the clusters.
var sizes = []int{1, 3}

// crashes is how many are injected into clusters of a size. A crash costs more CPU time on three nodes than
// on one, so they get a third of the crashes, and half only in a long run.
func crashes(t *testing.T, size int) int {
	total := 510
	if text := os.Getenv("CHRONIK_CHAOS_CRASHES"); text != "" {
		var err error
		if total, err = strconv.Atoi(text); err != nil {
			t.Fatalf("CHRONIK_CHAOS_CRASHES: %v", err)
		}
	} else if testing.Short() {
		total = 90
	}
	switch {
	case total >= long:
		return total / 2
	case size > 1:
		return total / 3
	}
	return total - total/3
}

func seedOf(t *testing.T) uint64 {
	seed := rand.Uint64()
	if text := os.Getenv("CHRONIK_CHAOS_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("CHRONIK_CHAOS_SEED: %v", err)
		}
	}
	t.Logf("seed %d (CHRONIK_CHAOS_SEED)", seed)
	return seed
}

// spared are kinds that are not crashed, with the reason.
var spared = map[string]string{}

// TestSupervisorRepairsEveryKind crashes every kind of actor before, in the middle of and after each type of
// message that it handles, and checks the history. In every second lane the nodes have two shards.
func TestSupervisorRepairsEveryKind(t *testing.T) {
	t.Parallel()
	seed := seedOf(t)
	var text strings.Builder
	fmt.Fprintf(&text, "Seed %d.\n\n", seed)
	var alone *seenMessages
	for _, size := range sizes {
		results, seen := newTable(size, crashes(t, size)), newSeenMessages()
		t.Run(fmt.Sprintf("%d nodes", size), func(t *testing.T) {
			lanes := lanesOf(crashes(t, size))
			for lane := range lanes {
				t.Run(fmt.Sprint(lane+1), func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T) {
						random := rand.New(rand.NewPCG(seed, uint64(size*lanes+lane)))
						w := newWorldOf(t, size)
						for _, n := range w.nodes {
							n.Config.Storage.Shards = int32(1 + lane%2)
						}
						w.found(w.nodes)
						newCampaignOn(w, random, results).runLane(lane, seen)
					})
				})
			}
		})
		if len(seen.all) == 0 {
			continue // it was left out by -run
		}
		if size == 1 {
			alone = seen
		}
		expectCoverage(t, results, seen, alone, crashes(t, size))
		expectSpeed(t, results)
		results.sorter.ExpectAll(t)
		text.WriteString(results.text(seen))
	}
	t.Log("\n" + text.String())
}

// runLane injects the share of the crashes that falls to one of the clusters of a size, and judges its history.
func (c *campaign) runLane(lane int, seen *seenMessages) {
	size, begun := len(c.world.nodes), time.Now()
	total := crashes(c.t, size)
	if size > 1 && lane == 0 {
		c.crashClusterOnlyKinds()
	}
	c.run((total + lanesOf(total) - 1) / lanesOf(total))
	if size == 1 || total >= enough {
		c.crashOverlooked()
	}
	c.finish()
	c.table.addTime(time.Since(begun))
	if lane == 0 {
		c.world.nodes[0].sortAtOnce()
	}
	for _, n := range c.world.nodes {
		n.stop()
		c.table.addSorter(n.sorter)
	}
	seen.add(c.world.kinds)
}

// sortAtOnce restarts a node with a sorter that does not wait. The random settings of all its other starts may
// have waited for longer than a short run lasts.
func (n *node) sortAtOnce() {
	n.stop()
	n.sortsNow = true
	if n.start(); n.Running() == nil {
		return
	}
	if err := sharedlogtest.Seal(n.world.t.Context(), n.Running()); err != nil {
		n.world.t.Error(err)
	}
	time.Sleep(10 * time.Second)
}

// lanesOf returns how many clusters share the crashes. They run side by side, as far as go test -parallel allows.
func lanesOf(crashes int) int {
	if crashes >= long/2 {
		return 6
	}
	return 2
}

// seenMessages are the types of messages that kinds of actors were seen to handle, by kind.
type seenMessages struct {
	mu  sync.Mutex
	all map[string]map[string]bool
}

func newSeenMessages() *seenMessages { return &seenMessages{all: map[string]map[string]bool{}} }

func (s *seenMessages) add(k *kinds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k.each(func(one *messageStats) {
		if s.all[one.kind()] == nil {
			s.all[one.kind()] = map[string]bool{}
		}
		s.all[one.kind()][one.message] = true
	})
}

// of returns the messages of a kind.
func (s *seenMessages) of(kind string) []string { return slices.Sorted(maps.Keys(s.all[kind])) }

// enough is how many crashes in clusters of a size it takes until each kind that lives there has had its share.
const enough = 300

// expectCoverage wants every kind that was alive to have been crashed, or to be spared for a reason. Those that
// single nodes have had too, if they were tested, need enough crashes for that.
func expectCoverage(t *testing.T, b *table, seen, alone *seenMessages, total int) {
	t.Helper()
	for kind := range seen.all {
		// The storage is the same on a single node, where chance decides whether a sorter ever needs a child.
		common := alone == nil || alone.all[kind] != nil || strings.Contains(kind, "storage/")
		if b.crashes(kind) == 0 && spared[kind] == "" && (total >= enough || !common) {
			t.Errorf("no actor of the kind %s was crashed", kind)
		}
	}
	for kind, why := range spared {
		if b.crashes(kind) > 0 {
			t.Errorf("%s was crashed and need not be spared (%s)", kind, why)
		}
	}
}

// timed are the kinds that have to serve again within a time, as the median.
var timed = map[string]time.Duration{
	"raft/group": 200 * time.Millisecond, "raft/group/applier": 200 * time.Millisecond,
	"listener/conn": 100 * time.Millisecond, "listener/conn/write": 100 * time.Millisecond,
	"listener/conn/fetch": 100 * time.Millisecond, "listener/conn/call": 100 * time.Millisecond,
}

// expectSpeed wants what is repaired to be back soon, as the median of crashes that were alone: a
// connection's or a request's crash is answered at once, a core or an applier of a Raft group has its replica
// lead again.
func expectSpeed(t *testing.T, b *table) {
	t.Helper()
	for kind, most := range timed {
		if got, of := b.median(kind); got > most || of < enoughTimes {
			t.Errorf("%s serves again after %v as the median of %d times, want at most %v of %d", kind, got, of, most,
				enoughTimes)
		}
	}
}
