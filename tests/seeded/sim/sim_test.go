package sim

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

var (
	firstSeed  = flag.Uint64("seed", 1, "first seed")
	seedCount  = flag.Uint64("seeds", 0, "number of seeds; 0: the test's own number")
	nodeCount  = flag.Int("nodes", 0, "a soak run leaves out clusters of another size; 0: none")
	onlyPeople = flag.Bool("people", false, "a soak run leaves out runs in which people do nothing")
	soakHours  = flag.Float64("hours", 0, "a soak run ends after so many virtual hours with faults, and fails with fewer")
	every      = flag.Bool("every", false, "people also do what nodes cannot bear yet")
	deed       = flag.String("deed", "", "the name of one thing that people also do though nodes cannot bear it yet")
	verbose    = flag.Bool("story", false, "print what happens in each run, and what the nodes log")
)

// runLength is for how long things go wrong in the run of a seed.
const runLength = 5 * time.Minute

// seeds is how many seeds a test runs. Any four in a row have every kind of cluster: see nodesOf.
func seeds(usual, short uint64) uint64 {
	switch {
	case *seedCount > 0:
		return *seedCount
	case testing.Short():
		return short
	}
	return usual
}

// TestMain lets garbage gather: a run makes much of it and keeps little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	os.Exit(longsuite.Main(m.Run))
}

// nodesOf is how many nodes the cluster of a seed has; 0: people change that.
func nodesOf(seed uint64) int {
	switch seed % 4 {
	case 0:
		return 5
	case 3:
		return 0
	}
	return 3
}

// kindOf says for a report what the run of a seed is of.
func kindOf(nodes int) string {
	if nodes == 0 {
		return "nodes that people change"
	}
	return fmt.Sprintf("%d nodes", nodes)
}

// hasLogins reports whether the clients of a seed log in. It draws nothing that the rest of the run is drawn from.
func hasLogins(seed uint64) bool { return rand.New(rand.NewPCG(seed, 0x5ca1)).IntN(2) == 0 }

// hasShares tells the same of a share group.
func hasShares(seed uint64) bool { return rand.New(rand.NewPCG(seed, 0x5a4e7)).IntN(3) == 0 }

func optionsOf(seed uint64) options {
	o := options{
		seed: seed, nodes: nodesOf(seed), topics: ordinaryTopics, length: runLength, logins: hasLogins(seed),
		shares: hasShares(seed),
	}
	if o.nodes == 0 {
		o = operatorOptions(o)
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// kind is the number of nodes, or 0 if people change it.
func (o *options) kind() int {
	if o.people || o.reconciling != "" {
		return 0
	}
	return o.nodes
}

// again is how a seed is run by itself.
func (o *options) again() string {
	test := cmp.Or(o.reconciling, "TestSeeds")
	if o.applications {
		test = "TestApplications"
	}
	if o.randomFiles {
		test = "TestPolicySeeds"
	}
	if o.hangs {
		test = cmp.Or(o.reconciling, "TestHealthSeeds")
	}
	if o.shards > 0 && !o.sized {
		test = "TestDiskSeeds"
	}
	if o.salvages {
		test = "TestSalvageSeeds"
	}
	if o.registry {
		test = "TestRegistrySeeds"
	}
	if o.standbyNodes > 0 {
		test = "TestMirrorSeeds"
	}
	return fmt.Sprintf("again: go test ./tests/seeded/sim -run %s -seed %d -seeds 1 -story", test, o.seed)
}

// tell fails the test if a promise was broken, with what went wrong before.
func tell(t *testing.T, r result) {
	t.Helper()
	if *verbose {
		t.Log(strings.Join(r.story, "\n"))
	}
	if r.broken != nil {
		t.Errorf("seed %d: %v\n%s\n%s", r.seed, r.broken, lastOf(r.story), r.again)
	}
}

// lastOf returns the end of the story of a run.
func lastOf(story []string) string { return strings.Join(story[max(0, len(story)-40):], "\n") }

// total is what several runs came to.
type total struct {
	seeds    int
	virtual  map[int]time.Duration // by the number of nodes
	turns    uint64
	crashes  int
	pulls    int
	counts   counts
	sorter   sharedlogtest.Counts
	faults   map[string]int
	moves    map[string]int
	exposure map[string]int
	records  int
	length   time.Duration         // of the time with faults
	used     map[int]time.Duration // of processors, by the number of nodes
}

func newTotal() *total {
	return &total{
		virtual: map[int]time.Duration{}, used: map[int]time.Duration{}, faults: map[string]int{},
		moves: map[string]int{}, exposure: map[string]int{},
	}
}

func (s *total) add(r result) {
	s.seeds++
	s.used[r.kind] += r.used
	s.virtual[r.kind] += r.virtual
	s.turns += r.turns
	s.crashes += r.crashes
	s.pulls += r.pulls
	s.counts.add(r.counts)
	s.sorter.Add(r.sorter)
	s.records += r.records
	s.length += r.length
	addCounts(s.faults, r.faults)
	addCounts(s.moves, r.moves)
	addCounts(s.exposure, r.exposure)
}

func addCounts(sum, more map[string]int) {
	for name, n := range more {
		sum[name] += n
	}
}

// listCounts returns the sum of some counts, followed by each of them.
func listCounts(counts map[string]int) string {
	var each []string
	sum := 0
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		each, sum = append(each, fmt.Sprint(name, " ", counts[name])), sum+counts[name]
	}
	return fmt.Sprintf("%d (%s)", sum, strings.Join(each, ", "))
}

// String is the report of a run, which took so long.
func (s *total) report(took time.Duration) string {
	text := fmt.Sprintf("%d seeds in %v, %.1f/s;", s.seeds, took.Round(time.Millisecond), float64(s.seeds)/took.Seconds())
	for _, nodes := range slices.Sorted(maps.Keys(s.virtual)) {
		hours := s.virtual[nodes].Hours()
		text += fmt.Sprintf(" %.1f virtual hours of %s, %.0f per hour, %.0f per hour of a processor;", hours, kindOf(nodes),
			hours/took.Hours(), hours/s.used[nodes].Hours())
	}
	text += fmt.Sprintf(" %d crashes, %d copies of ranges\n"+
		"acknowledged: %d plain, %d idempotent (%d after having been sent again), %d transactions (%d aborted), "+
		"%d offsets; read: %d records, %d offsets; %d batches by socket; %d partitions handed over in groups, "+
		"%d records in share groups\n"+
		"%d logins, %d refused; %d changes of users and quotas\n", s.crashes, s.pulls,
		s.counts.plain, s.counts.idempotent, s.counts.repeated, s.counts.committed, s.counts.aborted, s.counts.commits,
		s.counts.read, s.counts.offsets, s.counts.compared, s.counts.handed, s.counts.shared,
		s.counts.logins, s.counts.refused, s.counts.changed)
	if s.counts.schemas > 0 {
		text += fmt.Sprintf("%d schemas registered; %d records of _schemas removed by compaction\n",
			s.counts.schemas, s.counts.compacted)
	}
	if len(s.exposure) > 0 {
		text += fmt.Sprintf("situations: %s\n", listCounts(s.exposure))
	}
	text += fmt.Sprintf("shared log: %v\n", s.sorter)
	return text + fmt.Sprintf("virtual hours with faults: %.1f\nacknowledged records: %d\nmoves: %s\nfaults: %s",
		s.length.Hours(), s.records, listCounts(s.moves), listCounts(s.faults))
}

// TestSeeds runs clusters, each with the faults and clients of its seed: a fixed number of seeds, or new ones
// for as long as timeVariable says.
func TestSeeds(t *testing.T) { testSeeds(t, optionsOf, seeds(144, 4)) }

func testSeeds(t *testing.T, optionsOf func(seed uint64) options, count uint64) {
	switch {
	case os.Getenv(workerVariable) != "":
		soakWorker(t, optionsOf)
	case os.Getenv(timeVariable) != "":
		soak(t)
	default:
		runSeeds(t, optionsOf, count)
	}
}

// runSeeds runs a fixed number of seeds, up to the first that fails.
func runSeeds(t *testing.T, optionsOf func(seed uint64) options, count uint64) {
	begun, sum := time.Now(), newTotal()
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := simulate(t, optionsOf(seed))
			sum.add(r)
			tell(t, r)
		})
		if t.Failed() {
			break
		}
	}
	t.Log(sum.report(time.Since(begun)))
	sum.expectExposure(t)
	if sum.seeds >= 4 {
		sum.sorter.ExpectAll(t)
	}
}

// TestSeedIsReplayed runs the same seeds twice: each message of each actor is the same, at the same time.
func TestSeedIsReplayed(t *testing.T) {
	last, length := uint64(6), runLength // the fourth has five nodes, and the last two have the reconcilerFaults
	if testing.Short() {
		last, length = 1, 2*time.Minute
	}
	for seed := uint64(1); seed <= last; seed++ {
		var digests [2]uint64
		for i := range digests {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				o := optionsOf(seed)
				if seed > 4 {
					o = reconcilerOptions(seed)
				}
				o.length, o.digest = length, true
				r := simulate(t, o)
				digests[i] = r.digest
				t.Logf("seed %d: digest %x after %d turns and %v", seed, r.digest, r.turns, r.virtual)
			})
		}
		if digests[0] != digests[1] {
			t.Errorf("seed %d: got digests %x and %x, want the same", seed, digests[0], digests[1])
		}
	}
}

// TestCrashedNodesAreForgotten keeps the memory of a run that of the nodes which are on, however many have crashed.
func TestCrashedNodesAreForgotten(t *testing.T) {
	crashed := false
	for seed := uint64(1013); !crashed && !t.Failed(); seed += 4 { // of three nodes
		o := optionsOf(seed)
		o.length = 2 * time.Minute
		o.atEnd = func(w *world) {
			w.pass(time.Minute) // connections end whose ends were told of nothing
			crashed = len(w.dead) > 0
			if kept := inMemory(w.dead); kept > 0 {
				t.Errorf("got %d crashed nodes that are still in memory, want none", kept)
			}
		}
		tell(t, simulate(t, o))
	}
}

// inMemory counts the nodes that are still there when all garbage has been collected.
func inMemory(dead []weak.Pointer[process]) int {
	alive := func(l weak.Pointer[process]) bool { return l.Value() != nil }
	for range 100 { // goroutines have to end, and what pools hold lives through one more collection
		if runtime.GC(); !slices.ContainsFunc(dead, alive) {
			return 0
		}
		runtime.Gosched()
	}
	return len(slices.DeleteFunc(dead, func(l weak.Pointer[process]) bool { return !alive(l) }))
}
