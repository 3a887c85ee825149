package chaos

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

var exhaustive = flag.Bool("exhaustive", false,
	"TestMatrix also loses each type of message, and hangs actors in the middle and at the end of a turn")

const (
	// watchTime is how long the operations are watched after a fault. A hung turn that wakes does so then,
	// when a successor has been at work.
	watchTime = serviceLimit + requestsPace
	// aftermathTime is how long they are watched after that, while the turn wakes or its node exits.
	aftermathTime = 4 * time.Second
)

// matrixSample has the cases of a run with -short.
var matrixSample = []string{
	"storage.wal/panic/controller", "storage.wal/hang/elsewhere", "metadata/hang/controller",
	"raft.group@leader/wake/elsewhere", "raft.group@metadata/hang/controller", "raft.link/hang/elsewhere",
	"raft.group.applier@leader/wake/controller", "raft.group.applier@leader/lose/elsewhere",
	"groups.coordinator/wake/elsewhere", "transactions.coordinator/hang/controller",
	"listener.conn/hang/elsewhere", "listener.conn.fetch/panic/elsewhere", "disks.storage.wal/panic/disk",
	"mirrors.mirror.fetcher/wake/standby", "mirrors.mirror.sync/panic/standby",
	"raft.group.applier@leader/slow/controller",
}

// matrixCase is one fault in one kind of actor.
type matrixCase struct {
	name  string
	fault kit.Fault // without a path; without a message, the first one that suits is hit
	wakes bool
}

// TestMatrix makes each kind of actor panic, hang for good, hang and wake later, lose a message, and be
// slow. Its subtests have the names KIND/FAULT/SITE.
func TestMatrix(t *testing.T) {
	t.Parallel()
	note, names := logWorst(t), map[string]bool{}
	for _, where := range append(slices.Clone(sites), onFurtherDisk, onStandby) {
		byKind := survey(t, where)
		maps.DeleteFunc(byKind, func(kind string, _ []sighting) bool { return !where.tests(kind) })
		for _, kind := range slices.Sorted(maps.Keys(byKind)) {
			run := func(fault string, test func(*testing.T)) {
				name := fmt.Sprintf("%s/%s/%s", kind, fault, where)
				if names[name] = true; !testing.Short() || slices.Contains(matrixSample, name) {
					runInVirtualTime(t, name, test)
				}
			}
			for _, c := range matrixCases(byKind[kind]) {
				run(c.name, func(t *testing.T) { note(t, c.run(t, where, byKind[kind])) })
			}
			if where != elsewhere { // A slowdown hits all nodes.
				run("slow", func(t *testing.T) { runSlow(t, where, byKind[kind]) })
			}
		}
	}
	for _, name := range matrixSample {
		if !names[name] {
			t.Errorf("the matrix lacks %s", name)
		}
	}
}

func matrixCases(sightings []sighting) []matrixCase {
	cases := []matrixCase{
		{name: "panic", fault: kit.Fault{Do: kit.Panic}},
		{name: "hang", fault: kit.Fault{Do: kit.Stall}},
		{name: "wake", fault: kit.Fault{Do: kit.Stall}, wakes: true},
		{name: "lose", fault: kit.Fault{Do: kit.Drop}},
	}
	if !*exhaustive {
		return cases
	}
	for _, point := range []kit.Point{kit.Middle, kit.After} {
		fault := kit.Fault{Do: kit.Stall, Point: point}
		cases = append(cases, matrixCase{name: "hang-" + string(point), fault: fault},
			matrixCase{name: "wake-" + string(point), fault: fault, wakes: true})
	}
	for _, seen := range sightings {
		c := matrixCase{
			name:  "lose-" + strings.TrimLeft(seen.message, "*"),
			fault: kit.Fault{Do: kit.Drop, Message: seen.message},
		}
		if seen.isOrdinary() && !slices.Contains(cases, c) {
			cases = append(cases, c)
		}
	}
	return cases
}

func (s sighting) isOrdinary() bool { return s.message != startedType && s.message != pokeType }

// suits reports whether the fault may fire at a message. It spares the start of an actor that the same
// stimulus gave other messages in the survey.
func (c matrixCase) suits(seen sighting, surveyed []sighting) bool {
	switch {
	case c.fault.Message != "":
		return seen.message == c.fault.Message
	case c.fault.Do == kit.Drop:
		return seen.isOrdinary()
	}
	return seen.message != startedType || !slices.ContainsFunc(surveyed, func(other sighting) bool {
		return other.stimulus == seen.stimulus && other.isOrdinary()
	})
}

// run returns the recovery time.
func (c matrixCase) run(t *testing.T, where site, surveyed []sighting) time.Duration {
	first := stimuli
	for _, seen := range surveyed {
		if c.suits(seen, surveyed) {
			first = min(first, seen.stimulus)
		}
	}
	if first == stimuli {
		t.Skip("the actor gets no message that could be lost")
	}
	s := newSubject(t, where)
	fired := c.fire(s, first, surveyed)
	t.Logf("%s %s %s in %s on node %d", fired.Do, fired.Point, fired.Message, fired.Actor, s.victim.id)
	time.Sleep(watchTime)
	recovery := s.expectRecovery("the fault", fired.at, serviceLimit)
	if c.fault.Do == kit.Stall && !t.Failed() {
		event, at := "the time for an exit", time.Now()
		if c.wakes {
			event = "the end of the hang"
			s.victim.Faults.Clear()
		}
		time.Sleep(aftermathTime)
		s.expectRecovery(event, at, serviceLimit)
	}
	s.checkRecords()
	return recovery
}

// fire tries one stimulus after the other. The fault is added in the very turn that it is to hit, because a
// pattern could not tell a leader from a follower.
func (c matrixCase) fire(s *subject, first stimulus, surveyed []sighting) hit {
	var added atomic.Bool
	escape := strings.NewReplacer("*", `\*`, "[", `\[`).Replace
	aim := func(path string, seen sighting) {
		if seen.kind != surveyed[0].kind || !c.suits(seen, surveyed) || added.Swap(true) {
			return
		}
		fault := c.fault
		fault.Path, fault.Message = escape(path), escape(seen.message)
		if _, err := s.victim.Faults.Add(fault); err != nil {
			s.t.Error(err)
		}
	}
	order := []stimulus{byOperations, byFeatures, byPoke, byWipe}[first:]
	if first < byWipe { // The message may be that of a slow timer.
		order = slices.Insert(order, len(order)-1, slices.Repeat([]stimulus{byOperations}, 8)...)
	}
	for _, how := range order {
		if fired, ok := s.stimulate(how, aim); ok {
			return fired
		}
	}
	if c.fault.Message != "" {
		s.t.Skip("the message did not come again")
	}
	s.t.Fatalf("the fault never fired on node %d, with the leaders %v and the faults %+v; the survey saw %v",
		s.victim.id, s.roles, s.victim.Faults.List(), surveyed)
	return hit{}
}
