package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// mixedTopics have partitions with three replicas, and with two replicas and a witness.
var mixedTopics = []topic{{"events", 8, 3}, {"pair", 4, 2}}

// shortRepair is reconciler.repair_after in most scenarios.
const shortRepair = 40 * time.Second

// scenario forms a cluster, and runs a script while a slow writer uses each partition. Nothing that they have
// had acknowledged may be missing at the end. The flag -seed varies the run.
func scenario(t *testing.T, o options, script func(*world, writers)) {
	t.Helper()
	if o.seed = *firstSeed; *verbose {
		o.log = t.Output()
	}
	r := simulate(t, withWriters(o, script))
	r.again = fmt.Sprintf("again: go test ./tests/seeded/sim -run '^%s$' -seed %d -story", t.Name(), o.seed)
	tell(t, r)
	t.Logf("%v in %v of CPU time; moves: %v", r.virtual.Round(time.Second), r.used.Round(time.Millisecond), r.moves)
}

// withWriters returns the options of a scenario.
func withWriters(o options, script func(*world, writers)) options {
	o.nodes, o.minISR = cmp.Or(o.nodes, len(o.racks)), "1"
	o.repairAfter = cmp.Or(o.repairAfter, shortRepair)
	if o.topics == nil {
		o.topics = mixedTopics
	}
	o.script = func(w *world) {
		w.wire.resets = true
		if w.form(); w.broken != nil {
			return
		}
		load := w.startWriters()
		load.setPause(10 * time.Second)
		script(w, load)
		w.awaitAcks(load)
		w.stopWriters(load)
	}
	return o
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it takes a second or more")
	}
}

// expect fails the run unless a condition holds.
func (w *world) expect(holds bool, format string, values ...any) {
	if !holds {
		w.violate(format, values...)
	}
}

// store runs until an intent is in the image.
func (w *world) store(intent any) {
	result := w.nemesis.insist(intent)
	w.must("the intent is answered", func() bool { return result.answered })
	w.expect(result.err == nil, "%T: %v", intent, result.err)
}

// revive starts nodes that were lost, with their disks.
func (w *world) revive(nodes ...*node) {
	for _, n := range nodes {
		n.out, n.lost, w.cluster = false, false, append(slices.Clone(w.cluster), n)
		n.start()
	}
	w.must("all nodes serve", w.serving)
}

// addTopic creates a topic that has no writers.
func (w *world) addTopic(one topic) {
	w.options.topics = append(slices.Clone(w.options.topics), one)
	w.createTopics()
}

// expectNoMove fails the run if a move starts within a time.
func (w *world) expectNoMove(within time.Duration) {
	last := w.lastMove
	w.pass(within)
	w.expect(w.lastMove.Equal(last), "got a move at %v, want none", w.lastMove.Sub(epoch))
}

// report asks a node for the plan, as cluster plan does.
func (w *world) report() (report reconciler.Report) {
	c, answered := &caller{world: w, name: "plan"}, false
	var try func()
	try = func() {
		c.askPart(c.anyNode(), func(broker kit.Address) kit.Address { return broker.Child("reconciler") },
			func(replyTo kit.Address) any { return reconciler.Describe{ReplyTo: replyTo} },
			func(message any, _ error) {
				m, is := message.(reconciler.Described)
				if report, answered = m.Report, is && m.Err == nil; !answered {
					c.again(try)
				}
			})
	}
	try()
	w.must("a node describes the plan", func() bool { return answered })
	return report
}

func (w *world) expectObstacle(text string) {
	got := fmt.Sprint(w.report().Obstacles)
	w.expect(strings.Contains(got, text), "got the obstacles %s, want %q", got, text)
}

// replicas returns how many replicas the newest image assigns to a node.
func (n *node) replicas() (count int) {
	for _, p := range partitionsOf(n.world.image) {
		if _, holds := p.ReplicaOn(n.id); holds {
			count++
		}
	}
	return count
}

// expectEven fails the run if a quantity of a node differs from the mean by more than a fraction of it.
func (w *world) expectEven(what string, fraction float64, of func(*node) int) {
	var all []int
	mean := 0.0
	for _, n := range w.cluster {
		all = append(all, of(n))
		mean += float64(of(n)) / float64(len(w.cluster))
	}
	w.log("%s of the nodes: %v", what, all)
	w.expect(mean > 0 && max(float64(slices.Max(all))-mean, mean-float64(slices.Min(all))) <= fraction*mean,
		"got the %s %v, want them within %.0f %% of their mean", what, all, 100*fraction)
}

// moving reports whether a partition is being reassigned.
func (w *world) moving() bool {
	for _, p := range partitionsOf(w.image) {
		if p.Reassigning() {
			return true
		}
	}
	return false
}

// enlarge writes about 200 KiB to each partition, so that a new replica needs a snapshot transfer.
func (w *world) enlarge(load writers) {
	for _, one := range load {
		one.padding = 50 << 10
	}
	for range 4 {
		w.awaitAcks(load)
	}
	for _, one := range load {
		one.padding = 0
	}
}
