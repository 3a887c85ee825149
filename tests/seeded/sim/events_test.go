package sim

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
)

// This file holds the event log to two invariants: each fault that has disturbed a client is named by an event,
// with its node, and a quiet cluster has no events but those of retention.

// disturbance is how long a record has to wait for its fault to count: a second, and the second for which a
// writer pauses before a retry.
const disturbance = 2 * time.Second

// namedFault strikes a node for a time. One of the kinds has to name it.
type namedFault struct {
	name   string
	strike func(w *world, n *node, length time.Duration)
	kinds  []events.Kind
	nodes  int // that the cluster needs
}

var ofLinks = []events.Kind{events.LinkDown, events.Unreachable, events.LinkBroken, events.CutOff, events.ISRShrunk}

var namedFaults = []namedFault{
	{"crash", func(w *world, n *node, length time.Duration) {
		n.crash("a crash")
		n.restart(length)
	}, []events.Kind{events.NodeCrashed}, 1},
	{"orderly stop", func(w *world, n *node, _ time.Duration) { w.nemesis.stopNode(n) }, []events.Kind{events.NodeStops}, 3},
	{"freeze", func(_ *world, n *node, length time.Duration) {
		n.process.freeze(length)
	}, []events.Kind{events.NodePaused, events.LinkDown}, 3},
	{"node cut off", func(w *world, n *node, _ time.Duration) {
		for _, other := range w.nodes {
			w.nemesis.block(n, other)
			w.nemesis.block(other, n)
		}
	}, ofLinks, 3},
	{"one way blocked", func(w *world, n *node, _ time.Duration) {
		for _, other := range w.nodes {
			w.nemesis.block(n, other)
		}
	}, ofLinks, 3},
	{"disk hangs", func(_ *world, n *node, _ time.Duration) {
		n.disk.hung = true
	}, []events.Kind{events.DiskHangs, events.DiskSlow, events.WritesStalled}, 1},
	{"disk full", func(_ *world, n *node, _ time.Duration) {
		n.disk.full, n.disk.faulted = true, true
	}, []events.Kind{events.DiskFull, events.NodeFailed}, 1},
	{"disk error", func(_ *world, n *node, _ time.Duration) {
		n.disk.fail, n.disk.faulted = vfs.ErrInjected, true
	}, []events.Kind{events.NodeFailed, events.NodeCrashed}, 1},
	{diskLost, func(w *world, n *node, length time.Duration) {
		n.wipe()
		n.restart(length)
	}, []events.Kind{events.DiskReplaced}, 3},
}

func TestEventSeeds(t *testing.T) { testSeeds(t, eventOptions, seeds(12, 3)) }

func eventOptions(seed uint64) options {
	nodes := []int{3, 3, 1, 5}[seed%4]
	o := withWriters(options{
		seed: seed, nodes: nodes, topics: []topic{{"events", 6, int16(min(nodes, 3))}}, hangs: true,
		reconciling: "TestEventSeeds", repairAfter: time.Hour,
	}, func(w *world, load writers) {
		load.setPause(time.Second)
		w.pass(40 * time.Second)
		for _, at := range w.scheduler.random.Perm(len(namedFaults))[:5] {
			if fault := namedFaults[at]; nodes >= fault.nodes && w.broken == nil {
				w.expectNamed(fault, load)
			}
		}
	})
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

func (w *world) expectNamed(fault namedFault, load writers) {
	n, began := w.nemesis.one(), w.scheduler.now
	length := w.scheduler.between(100*time.Millisecond, 15*time.Second)
	w.log("%s: node %d, for %v", fault.name, n.id, length)
	w.nemesis.done[fault.name]++
	fault.strike(w, n, length)
	w.pass(length)
	w.nemesis.unblock()
	n.disk.full, n.disk.hung = false, false
	w.pass(10 * time.Second)
	n.disk.fail = nil
	w.must("all nodes serve", w.serving)
	w.awaitAcks(load)
	w.pass(time.Minute) // The leaderships return after a probation.
	waits := load.waits(began)
	if w.broken != nil || waits[len(waits)-1] < disturbance {
		return
	}
	w.exposure["faults that disturbed a client"]++
	timeline := w.events(began.Add(-2 * time.Second)) // A pause counts from the last sign of life.
	w.expect(slices.ContainsFunc(timeline, func(e events.Event) bool {
		return slices.Contains(fault.kinds, e.Kind) && slices.Contains(e.Nodes, n.id) &&
			strings.Contains(e.Text, fmt.Sprint("node ", n.id))
	}), "no event names the fault %q of node %d, which lasted %v and delayed a record by %v:\n%s", fault.name, n.id, length,
		waits[len(waits)-1], textOf(timeline))
}

// events asks the nodes that run for their events since a time, as another node would, and merges them.
func (w *world) events(since time.Time) []events.Event {
	var all []events.Event
	query, _ := json.Marshal(events.Query{Since: since.Truncate(time.Millisecond)})
	for _, n := range w.cluster {
		c, answered := &caller{world: w, name: "events"}, n.process == nil
		c.askPart(n.id, func(broker kit.Address) kit.Address { return broker.Child("events") },
			func(replyTo kit.Address) any { return link.Incoming{Body: query, ReplyTo: replyTo} },
			func(message any, _ error) {
				var report events.Report
				if m, is := message.(link.Answer); is && json.Unmarshal(m.Body, &report) == nil {
					all, answered = append(all, report.Events...), true
				}
			})
		w.must("a node lists its events", func() bool { return answered })
	}
	timeline := events.Merge(all)
	w.log("the events are:\n%s", textOf(timeline))
	return timeline
}

func textOf(timeline []events.Event) (text string) {
	for _, e := range timeline {
		text += fmt.Sprintf("%v %s %v %s\n", e.Time.Sub(epoch), e.Kind, e.SeenBy, e.Sentence())
	}
	return text
}

func TestAQuietHourHasOnlyTheEventsOfRetention(t *testing.T) {
	o, quiet := options{nodes: 3, topics: []topic{{"events", 3, 3}}}, time.Hour
	if testing.Short() {
		quiet = 6 * time.Minute
	}
	o.configure = func(c *config.Config) { c.Log.SegmentTime, c.Log.RetentionTime = time.Minute, time.Minute }
	o.seed = *firstSeed
	o.script = func(w *world) {
		w.form()
		w.startWriters().setPause(20 * time.Second)
		w.pass(time.Minute)
		began := w.scheduler.now
		w.pass(quiet)
		timeline := w.events(began)
		isOther := func(e events.Event) bool { return e.Kind != events.RecordsExpired }
		w.expect(len(timeline) > 0 && !slices.ContainsFunc(timeline, isOther), "got:\n%s", textOf(timeline))
	}
	tell(t, simulate(t, o))
}

func TestAFailoverIsOneEvent(t *testing.T) {
	partitions := int32(3000)
	if testing.Short() {
		partitions = 60
	}
	o := options{seed: *firstSeed, nodes: 3, topics: []topic{{"events", 1, 3}}, largeFiles: true}
	o.script = func(w *world) {
		w.wire.resets = true
		w.form()
		w.addTopic(topic{"many", partitions, 3})
		w.pass(30 * time.Second)
		began := w.scheduler.now
		w.nodes[2].crash("it is lost")
		w.pass(15 * time.Second)
		moved := slices.DeleteFunc(w.events(began), func(e events.Event) bool { return e.Kind != events.LeadersMoved })
		w.expect(len(moved) == 1 && moved[0].Count >= int64(partitions/3) && moved[0].Cause == "it is unreachable" &&
			slices.Equal(moved[0].SeenBy, []int32{1, 2}), "got:\n%s", textOf(moved))
	}
	tell(t, simulate(t, o))
}
