package sim

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// The topics that are mirrored. Only the first has transactions and log starts that move.
const (
	eventsTopic    = "events"
	compactedTopic = "latest"
)

// switches is how often the sites change their roles in a run: there and back, twice.
const switches = 4

// The situations that the seeds have to meet.
const (
	promotions          = "promotion"
	promotionsEnded     = "promotion that is given up"
	failovers           = "failover"
	failoversToCut      = "failover that goes back to a cut"
	failoversAsIs       = "failover that is refused, and opens the topics as they are"
	fences              = "former source that is fenced"
	abortsAtFork        = "transaction that a failover aborts"
	returnsInPlace      = "topic that goes on where it ended"
	returnsByCopy       = "diverged topic that is copied again"
	returnsByTruncation = "diverged topic that is truncated"
	drills              = "drill that is discarded"
	divergencesFound    = "partition that stops at a lost tail"
	agesChecked         = "age that is checked"
)

// mirrorSituations is like seedsToMeet.
var mirrorSituations = map[string]int{
	promotions: 4, failovers: 4, returnsInPlace: 4, returnsByTruncation: 4, agesChecked: 4,
	returnsByCopy: 40, drills: 40, failoversToCut: 40, failoversAsIs: 40, fences: 40,
	promotionsEnded: 40, abortsAtFork: 40, divergencesFound: 40,
}

// TestMirrorSeeds has two clusters take turns as the standby of the other, under faults.
func TestMirrorSeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators who change nodes")
	}
	testSeeds(t, mirrorOptions, seeds(40, 4))
}

func TestMirrorSeedIsReplayed(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+seeds(4, 1); seed++ {
		o := mirrorOptions(seed)
		o.digest = true
		if first, second := simulate(t, o), simulate(t, o); first.digest != second.digest {
			t.Errorf("seed %d: got digests %x and %x, want the same", o.seed, first.digest, second.digest)
		}
	}
}

// mirrorOptions returns those of the first cluster.
func mirrorOptions(seed uint64) options {
	o := options{
		seed: seed, script: runMirror, idleFactor: 1,
		configure: func(c *config.Config) {
			c.Log.CompactionCheckInterval = 2 * time.Second
			c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 16<<10, 32<<10 // Compaction needs checkpoints.
		},
	}
	if *verbose {
		o.log = os.Stdout
	}
	sizes := rand.New(rand.NewPCG(seed, 0x517e)).IntN(4)
	o.standbyNodes = 3 - sizes%2*2
	return o.withNodes(3 - sizes/2*2)
}

func (o options) withNodes(nodes int) options {
	o.nodes, o.topics = nodes, []topic{{eventsTopic, 2, int16(nodes)}, {compactedTopic, 1, int16(nodes)}}
	return o
}

// sitePair is the state of a run with two clusters.
type sitePair struct {
	world           *world // the first cluster, which has the story and the result
	source, standby *mirrorSite
	versions        map[int16]int16 // see apiVersions

	latency time.Duration // between the sites, one way
	cuts    map[*node]int // how many cuts keep a node from the other site
	calm    bool          // no new fault begins

	following bool                    // the standby has nothing but copies, and no switch has begun
	rewinding bool                    // the source is about to lose its tail, or the standby has yet to notice
	trimmed   map[history.Place]int64 // the highest log start that a client has asked for
	clients   []client
	// firstWhole is the first transaction of the ledger that no earlier switch or lost tail can have split.
	firstWhole int
	// openEnds has the ends at which partitions were compared for the way back while they still took records.
	openEnds map[history.Place]protocol.Offset
}

// mirrorSite is one of the two clusters.
type mirrorSite struct {
	*world
	name     string
	pair     *sitePair
	other    *mirrorSite
	operator caller

	logs     map[history.Place]*observedLog
	lostLogs map[history.Place]*observedLog // as they were before the site has lost its tail
	consumer *positionKeeper
	stepRisk float64 // the probability of a crash at each step of a switch
}

func newSitePair(first *world) *sitePair {
	s := first.scheduler
	second := newWorld(first.options.withNodes(first.options.standbyNodes), s)
	second.exposure, second.nemesis.done, second.ledger = first.exposure, first.nemesis.done, first.ledger
	s.settle = func() {
		first.wire.flush()
		second.wire.flush()
	}
	p := &sitePair{
		world: first, latency: pick(first, time.Millisecond, 10*time.Millisecond, 40*time.Millisecond),
		cuts: map[*node]int{}, trimmed: map[history.Place]int64{}, openEnds: map[history.Place]protocol.Offset{},
	}
	p.source, p.standby = p.newSite("A", first), p.newSite("B", second)
	p.source.other, p.standby.other = p.standby, p.source
	for situation := range mirrorSituations {
		first.exposure[situation] = 0
	}
	return p
}

func (p *sitePair) newSite(name string, w *world) *mirrorSite {
	w.site = &mirrorSite{
		world: w, name: name, pair: p, operator: caller{world: w, name: "operator"},
		logs: map[history.Place]*observedLog{},
	}
	w.nemesis.all = siteFaults()
	return w.site
}

func runMirror(w *world) {
	p, s := newSitePair(w), w.scheduler
	if p.form(); w.broken != nil {
		return
	}
	p.beginFaults()
	for turn := 0; w.broken == nil; turn++ {
		p.awaitProducers()
		if p.follow(turn > 0); turn == switches {
			break
		}
		if s.chance(0.2) {
			p.loseTail()
		} else if s.chance(0.2) {
			p.drill()
		}
		w.pass(s.between(0, 10*time.Second>>s.random.IntN(4)))
		p.switchOver()
	}
	p.checkConvergence()
}

// form starts both clusters, creates the topics in the first, and starts the clients and checks.
func (p *sitePair) form() {
	for _, n := range p.standby.cluster {
		n.start()
	}
	p.source.form()
	p.standby.must("all nodes of the standby serve", p.standby.serving)
	if p.world.broken != nil {
		return
	}
	p.versions = p.source.apiVersions()
	p.source.compactAfter(0)
	p.startClients()
	p.watchLogs()
	p.watchStatus()
}

// patience is how long something may take before the faults pause for it.
const patience = 8 * time.Second

// insist repeats an attempt, which may run the simulation, until it succeeds. That has to happen once the
// faults have ended. The attempt returns what it has failed at, or "".
func (p *sitePair) insist(what string, attempt func() string) {
	w, began, wasCalm := p.world, p.world.scheduler.now, p.calm
	defer func() { p.calm = wasCalm }()
	for last := ""; w.broken == nil; w.pass(w.scheduler.between(50*time.Millisecond, 500*time.Millisecond)) {
		obstacle, waited := attempt(), w.scheduler.now.Sub(began)
		if obstacle == "" {
			return
		}
		if obstacle != last {
			last = obstacle
			p.standby.log("waiting until %s: %s", what, obstacle)
		}
		if p.calm = p.calm || waited > patience; waited > patience+recoveryTimeout {
			w.violate("waited in vain until %s: %s", what, obstacle)
		}
	}
}
