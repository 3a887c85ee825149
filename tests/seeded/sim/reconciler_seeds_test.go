package sim

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// layouts give each machine a rack. The last two machines are not in the cluster at first.
var layouts = []struct {
	nodes int
	racks string
}{{4, "aabcbc"}, {5, ""}, {6, "aabbccab"}, {5, "aaabcbc"}, {3, "abcab"}, {4, ""}, {4, "ababcc"}, {5, "abcdabc"}}

// reconcilerOptions returns a run with the reconcilerFaults, in which repairs begin within a minute.
func reconcilerOptions(seed uint64) options {
	random, layout := rand.New(rand.NewPCG(seed, 0x4ec0)), layouts[seed%uint64(len(layouts))]
	o := options{
		seed: seed, nodes: layout.nodes, spare: layout.nodes + 2, racks: layout.racks, length: 2 * runLength,
		reconciling: "TestReconcilerSeeds", topics: []topic{{"events", 5, 3}, {"pair", 2, 2}},
		repairAfter: []time.Duration{5 * time.Second, 20 * time.Second, time.Minute}[random.IntN(3)],
		chunkTime:   []time.Duration{0, 50 * time.Millisecond, 500 * time.Millisecond}[random.IntN(3)],
		pace:        []time.Duration{4 * time.Second, 12 * time.Second}[random.IntN(2)],
		idleFactor:  []time.Duration{3, 10}[random.IntN(2)],
	}
	if random.IntN(2) == 0 {
		o.topics = append(o.topics, topic{"alone", 1, 1})
	}
	o.minISR = []string{"", "1"}[random.IntN(2)]
	limit := []int32{1, 2, 16}[random.IntN(3)]
	o.configure = func(c *config.Config) { c.Reconciler.MovesPerNode = limit }
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// longOptions returns such a run of several hours, with the default reconciler.repair_after. Clients, faults and
// pings are less frequent, so that a virtual hour costs little.
func longOptions(seed uint64) options {
	o := reconcilerOptions(seed)
	o.reconciling, o.length, o.repairAfter = "TestLongRuns", 3*time.Hour, config.Default().Reconciler.RepairAfter
	o.pace, o.idleFactor, o.backoff, o.peerSilence = time.Minute, 20, 10*time.Second, 2*time.Second
	o.noGroup = true
	configure := o.configure
	o.configure = func(c *config.Config) {
		configure(c)
		c.Log.SegmentTime = 20 * time.Minute
	}
	return o
}

func TestReconcilerSeeds(t *testing.T) { testSeeds(t, reconcilerOptions, seeds(8, 1)) }

func TestLongRuns(t *testing.T) {
	skipIfShort(t)
	testSeeds(t, longOptions, seeds(1, 0))
}
