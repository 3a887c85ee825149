package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// stallTime is how long a client may make no progress while a node says that the cluster is healthy.
	stallTime = 15 * time.Second
	// retryTime is how long a node must have been saying so. When a long outage ends, the nodes are rightly
	// healthy before the client's request has timed out and its retry has succeeded.
	retryTime = probeTimeout + 2*time.Second
)

// What the runs count, to show that the invariant was put to the test.
const (
	stallsReported = "problems reported during a stall"
	healthyAnswers = "healthy answers between faults"
	restartsAsked  = "restarts that nodes asked for"
)

// standstills are clusters, each with a fault that makes progress impossible although all processes live.
var standstills = []struct {
	nodes  int
	topics []topic
	begin  func(*world) (ends []func())
}{
	{5, ordinaryTopics, func(w *world) (ends []func()) {
		for _, n := range w.cluster {
			ends = append(ends, n.exhaustDisk())
		}
		return ends
	}},
	{3, ordinaryTopics, func(w *world) []func() {
		nodes := w.nemesis.shuffled()
		return []func(){nodes[0].hangDisk(), nodes[1].hangDisk()}
	}},
	{1, []topic{{"events", 2, 1}}, func(w *world) []func() {
		hangs := true
		w.nodes[0].process.setTrap("broker", "hang", func(i *injector, _ kit.Address) {
			i.hangWhile(func() bool { return hangs })
		})
		return []func(){func() { hangs = false }}
	}},
	{3, []topic{{"events", 2, 3}, {"alone", 1, 1}}, func(w *world) []func() {
		return []func(){w.nodes[w.image.Topic("alone").Partitions[0].Brokers()[0]-1].hangDisk()}
	}},
}

// healthOptions returns a run that begins with one of the standstills, and continues with the healthFaults.
func healthOptions(seed uint64) options {
	random, outage := rand.New(rand.NewPCG(seed, 0x4ea1)), standstills[seed%uint64(len(standstills))]
	o := options{
		seed: seed, nodes: outage.nodes, topics: outage.topics, length: runLength, shares: hasShares(seed),
		hangs: true, script: func(w *world) { runHealth(w, outage.begin) },
		pace: []time.Duration{6 * time.Second, 12 * time.Second, 25 * time.Second}[random.IntN(3)],
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// TestHealthSeeds lets disks, actors and links hang. Whenever a client has made no progress for stallTime, no
// node may say that the cluster is healthy.
func TestHealthSeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators")
	}
	testSeeds(t, healthOptions, seeds(8, 1))
}

func TestHealthSeedIsReplayed(t *testing.T) {
	skipIfShort(t)
	for seed := *firstSeed; seed < *firstSeed+seeds(2, 0); seed++ {
		o := healthOptions(seed)
		o.digest = true
		var digests [2]uint64
		for i := range digests {
			t.Run(fmt.Sprint(seed), func(t *testing.T) { digests[i] = simulate(t, o).digest })
		}
		if digests[0] != digests[1] {
			t.Errorf("seed %d: got digests %x and %x, want the same", seed, digests[0], digests[1])
		}
	}
}

func runHealth(w *world, beginOutage func(*world) (ends []func())) {
	if w.form(); w.broken != nil {
		return
	}
	w.startClients()
	check := &healthCheck{world: w, probes: w.startProbes(), healthySince: map[processID]time.Time{}}
	check.run()
	w.pass(10 * time.Second)
	check.awaitHealthy()

	ends := beginOutage(w)
	w.must("a client stalls and a node says so", func() bool { return w.exposure[stallsReported] > 0 })
	w.pass(retryTime)
	w.log("the outage ends")
	for _, end := range ends {
		end()
	}
	check.awaitHealthy()

	w.nemesis.begin()
	for end := w.scheduler.now.Add(w.options.length); w.broken == nil && w.scheduler.now.Before(end); {
		if w.pass(stallTime); w.nemesis.one().saysHealthy() {
			w.exposure[healthyAnswers]++
		}
	}
	w.nemesis.end()
	w.pass(operatorTime) // The probes continue while actors still hang.
	w.finish()
}

// healthCheck compares the progress of the probes with what the nodes say.
type healthCheck struct {
	world        *world
	probes       []*probe
	healthySince map[processID]time.Time // known only during a stall, because gathering metrics is slow
}

// run checks the invariant once a second.
func (c *healthCheck) run() {
	w := c.world
	w.scheduler.after(time.Second, c.run)
	byStall := func(a, b *probe) int { return cmp.Compare(a.stalledFor(), b.stalledFor()) }
	slowest := slices.MaxFunc(c.probes, byStall)
	before, stalled := c.healthySince, slowest.stalledFor() >= stallTime
	if c.healthySince = map[processID]time.Time{}; slowest.stalledFor() < stallTime-retryTime {
		return
	}
	for _, n := range w.cluster {
		switch problems, answers := n.problems(); {
		case answers && problems == 0:
			since := cmp.Or(before[n.process.name()], w.scheduler.now)
			if c.healthySince[n.process.name()] = since; stalled && w.scheduler.now.Sub(since) >= retryTime {
				w.violate("node %d says healthy, but %s", n.id, slowest.waits())
			}
		case answers && stalled:
			w.exposure[stallsReported]++
		}
	}
}

// awaitHealthy runs until all nodes say healthy. Nodes that never did would satisfy the invariant too.
func (c *healthCheck) awaitHealthy() {
	c.world.eventually(recoveryTimeout, func() string {
		for _, n := range c.world.cluster {
			if !n.saysHealthy() {
				return fmt.Sprintf("node %d is not healthy, although nothing is wrong", n.id)
			}
		}
		return ""
	})
}

func (n *node) saysHealthy() bool {
	problems, answers := n.problems()
	return answers && problems == 0
}

// problems scrapes the number of the cluster's problems from a node, if it runs and exports them.
func (n *node) problems() (sum float64, answers bool) {
	if n.process == nil || n.process.frozen || !n.process.serving {
		return 0, false
	}
	families, err := n.process.observer.Metrics.Gather()
	n.world.expect(err == nil, "the metrics of node %d cannot be gathered: %v", n.id, err)
	for _, family := range families {
		if family.GetName() == "chronik_cluster_problems" {
			for _, metric := range family.GetMetric() {
				sum, answers = sum+metric.GetGauge().GetValue(), true
			}
		}
	}
	return sum, answers
}
