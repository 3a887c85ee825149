package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

const (
	// A diagnosis looks at every partition. So it is made in every quietRounds-th round, and more rarely for
	// each further partitionsPerRound, unless something has changed in the last alertRounds.
	quietRounds, partitionsPerRound, alertRounds = 5, 200, 3
	// passingRounds is how long a problem with the trait Passing has to last to become an event.
	passingRounds = 3
)

// problemWatch turns the changes of the list of problems into events. Only the rounds use its plain fields.
type problemWatch struct {
	alert   atomic.Int32 // the rounds for which each one makes a diagnosis
	skipped int          // rounds since the last diagnosis
	open    map[string]*openProblem
}

type openProblem struct {
	alarm      admin.Alarm // as it was recorded, or first seen
	since      time.Time
	rounds     int
	isRecorded bool
	isOlder    bool // than this process, perhaps
}

// ExpectProblems makes the next rounds look for changed problems. Any goroutine may call it.
func (r *Reporter) ExpectProblems() { r.problems.alert.Store(alertRounds) }

// watchProblems is a part of each round. A node that starts or stops knows too little of the cluster.
func (r *Reporter) watchProblems() {
	w := &r.problems
	if w.skipped++; w.alert.Load() > 0 {
		w.alert.Add(-1)
	} else if w.skipped < quietRounds+r.Current.Image().PartitionCount()/partitionsPerRound {
		return
	}
	w.skipped = 0
	if r.state.Load().NotReady == nil && w.update(r.diagnosed().Alarms, r.Now(), r.Events.Record) {
		r.ExpectProblems()
	}
}

// update records the differences from the last list, and reports whether a problem has yet to last.
func (w *problemWatch) update(alarms []admin.Alarm, now time.Time, record func(events.Event)) (waits bool) {
	before := w.open
	w.open = make(map[string]*openProblem, len(alarms))
	for _, alarm := range alarms {
		key := identityOf(&alarm)
		if w.open[key] != nil {
			continue
		}
		problem := cmp.Or(before[key], &openProblem{alarm: alarm, since: now, isOlder: before == nil})
		w.open[key], problem.rounds = problem, problem.rounds+1
		delete(before, key)
		switch {
		case !problem.isRecorded && problem.rounds < passingRounds &&
			alarm.Kind.Define().Traits&events.Passing != 0:
			waits = true
		case !problem.isRecorded:
			problem.alarm, problem.isRecorded = alarm, true
			begins := problemEvent(&alarm, events.Begins, problem.since)
			if problem.isOlder {
				begins.Cause = "it was there when the node that has seen it started"
			}
			record(begins)
		case alarm.Cost != problem.alarm.Cost:
			phase := events.Eases
			if slices.Index(admin.Costs, alarm.Cost) < slices.Index(admin.Costs, problem.alarm.Cost) {
				phase = events.Worsens
			}
			problem.alarm = alarm
			record(problemEvent(&alarm, phase, now))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if problem := before[key]; problem.isRecorded {
			ended := problemEvent(&problem.alarm, events.Ends, now)
			ended.Text = problem.alarm.Text
			if !problem.isOlder {
				ended.Cause = fmt.Sprintf("it has lasted for %v", now.Sub(problem.since).Round(time.Second))
			}
			record(ended)
		}
	}
	return waits
}

// identityOf stays the same while a problem lasts, although the figures in a text that serves as its key
// change. The key of an obstacle is only its position in a list.
func identityOf(alarm *admin.Alarm) string {
	if alarm.Key != admin.ReportedKey+alarm.Text && alarm.Kind != events.Blocked {
		return alarm.Key
	}
	words := strings.Fields(alarm.Text)
	for at := len(words) - 1; at >= 0; at-- {
		if first := words[at][0]; first >= '0' && first <= '9' && (at == 0 || words[at-1] != "node") {
			words[at] = "#"
		}
	}
	return strings.Join(words, " ")
}

func problemEvent(alarm *admin.Alarm, phase events.Phase, at time.Time) events.Event {
	kind := alarm.Kind
	if kind.Define().Cost == "" {
		kind = events.Unclassified
	}
	nodes, named := alarm.Nodes, int32(0)
	if _, err := fmt.Sscanf(alarm.Text, "node %d", &named); err == nil && len(nodes) == 0 {
		nodes = []int32{named}
	}
	return events.Event{
		Time: at, Kind: kind, Phase: phase, Key: identityOf(alarm), Nodes: nodes,
		Text: strings.Join(append([]string{alarm.Text}, alarm.Consequences...), "; "),
	}
}
