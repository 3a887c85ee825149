package sim

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// The producers write to inputTopic. Two groups copy it to middleTopic, and from there to outputTopic.
const (
	inputTopic  = "input"
	middleTopic = "middle"
	outputTopic = "output"
)

const (
	// smallBatchLimit is a max.message.bytes that many batches and some records exceed.
	smallBatchLimit = 500
	// firstApplication is the id of the first application, which shares the logs with the nodes.
	firstApplication = 101
)

// TestApplications runs the client actors of actors/kafkaclient, with faults in them and in the cluster.
func TestApplications(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators")
	}
	testSeeds(t, applicationOptions, seeds(8, 1))
}

func TestApplicationSeedIsReplayed(t *testing.T) {
	o := applicationOptions(*firstSeed)
	o.digest = true
	if first, second := simulate(t, o), simulate(t, o); first.digest != second.digest {
		t.Errorf("seed %d: got digests %x and %x, want the same", o.seed, first.digest, second.digest)
	}
}

func applicationOptions(seed uint64) options {
	o := options{
		seed: seed, nodes: max(nodesOf(seed), 3), applications: true,
		topics: []topic{{inputTopic, 3, 3}, {middleTopic, 2, 3}, {outputTopic, 2, 3}},
		script: runApplications,
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// applications is the workload of TestApplications, and the history that its checks need.
type applications struct {
	world     *world
	versions  map[int16]int16
	breakRate float64 // the share of the requests at which the connection breaks
	running   []*application
	started   int32
	static    bool // members have instance ids
	ending    bool // applications that exit are not replaced

	sends     []sendOutcome                      // by the id in the record's value
	processed map[kafkaclient.Partition][]stored // by the at-least-once group, without repetitions
	seen      map[stored]bool                    // the records in processed
	jobsDone  map[stored]bool
	givenUp   map[[2]int64]bool // by the share group: partition and offset
}

func runApplications(w *world) {
	for _, n := range w.cluster {
		n.restart(0)
	}
	w.must("the cluster has formed", w.serving)
	w.createTopics()
	load := &applications{
		world: w, versions: w.apiVersions(), breakRate: pick(w, 0.001, 0.01, 0.04), static: pick(w, true, false),
		processed: map[kafkaclient.Partition][]stored{}, seen: map[stored]bool{},
		jobsDone: map[stored]bool{}, givenUp: map[[2]int64]bool{},
	}
	w.observe = load.noteDeadLetters
	for range pick(w, 2, 3) {
		load.start()
	}
	length := pick(w, 15*time.Second, 30*time.Second, 90*time.Second)
	w.nemesis.pace = length / pick[time.Duration](w, 8, 25)
	w.nemesis.all = slices.Concat(faults, load.faults())
	w.nemesis.begin()
	w.pass(length)
	w.nemesis.end()
	for _, a := range load.running {
		a.faults.Clear()
	}
	w.must("all nodes serve", w.whole)
	load.checkEnd()
}

func (l *applications) start() {
	if !l.ending {
		l.running = append(l.running, newApplication(l, firstApplication+l.started))
		l.started++
	}
}

func (l *applications) runs(instance string) bool {
	return slices.ContainsFunc(l.running, func(a *application) bool { return a.instance == instance })
}

// replace starts another application some time after one has exited.
func (l *applications) replace(exited *application) {
	l.running = slices.DeleteFunc(l.running, func(a *application) bool { return a == exited })
	l.world.scheduler.after(l.world.scheduler.between(0, 10*time.Second), l.start)
}

// strikes draws whether a fault with probability p happens now, and counts it.
func (l *applications) strikes(name string, p float64) bool {
	if l.world.nemesis.over || !l.world.scheduler.chance(p) {
		return false
	}
	l.world.nemesis.done[name]++
	return true
}

// handlingTime draws how long a child takes for a batch or a job.
func (l *applications) handlingTime() time.Duration {
	if l.strikes("child stalls", 0.004) {
		return l.world.scheduler.between(time.Second, time.Minute)
	}
	return l.world.scheduler.about(5 * time.Millisecond)
}

func (l *applications) maybePanic() {
	if l.strikes("child panics", 0.015) {
		panic("the application's child fails")
	}
}

// faults returns what the nemesis does to applications. Pauses and cuts may outlast a session.
func (l *applications) faults() []fault {
	w, s := l.world, l.world.scheduler
	toOne := func(do func(*application)) func(*nemesis) bool {
		return func(*nemesis) bool {
			if len(l.running) == 0 {
				return false
			}
			do(pick(w, l.running...))
			return true
		}
	}
	outage := func() time.Duration { return s.between(0, pick(w, 5*time.Second, 70*time.Second)) }
	return []fault{
		{"application killed", 8, toOne(func(a *application) { a.exit("is killed") })},
		{"application paused", 10, toOne(func(a *application) { a.process.freeze(outage()) })},
		{"application cut off", 8, toOne(func(a *application) {
			a.cutUntil = s.now.Add(outage())
			w.log("%s is cut off until %v", a.name, a.cutUntil.Sub(epoch))
		})},
		{"application drained", 20, toOne(func(a *application) {
			a.root.Tell(kafkaclient.Drain{Within: pick(w, 10*time.Millisecond, 5*time.Second)})
		})},
		{"client actor panics", 40, toOne(l.injectPanic)},
		{"batch limit changed", 12, func(n *nemesis) bool {
			limit := strconv.Itoa(pick(w, smallBatchLimit, 1<<20))
			w.log("max.message.bytes of %s is to be %s", inputTopic, limit)
			n.request(alterConfigs(kmsg.ConfigResourceTypeTopic, inputTopic, [2]string{"max.message.bytes", limit}))
			return true
		}},
	}
}

func (l *applications) injectPanic(a *application) {
	if a.draining {
		return
	}
	w := l.world
	_, err := a.faults.Add(kit.Fault{
		Path: "application/" + pick(w, "producer", "member-*", "member-*/*"), Times: pick(w, 1, 3),
		OneIn: 10, Seed: w.scheduler.random.Uint64(),
		Point: pick(w, kit.Before, kit.Middle, kit.After), Step: pick(w, 1, 2, 3, 5),
	})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want a valid fault", err))
	}
}
