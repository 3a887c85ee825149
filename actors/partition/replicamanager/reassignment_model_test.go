package replicamanager

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// This file searches all states of a model of one partition that is being reassigned.
//
// The controller's planner, the image, the leader's choice of the next membership change, and the manager's
// rules for targets, read barriers and reports are the real code. The message passing between them is modelled
// in reassignment_model_steps_test.go. Raft is reduced to its guarantees: there is one committed membership,
// only the latest leader commits, and a new leader has all committed entries.

var modelFaults = flag.Int("model-faults", 0, "further crashes and elections in the model of reassignment")

// scenario bounds a search.
type scenario struct {
	name    string
	nodes   int32
	start   []int32   // the first replicas; two of them get a witness
	targets [][]int32 // what an operator may ask for; nil cancels
	witness int32     // a node to which the witness may be moved; 0: none
	changes uint8     // how many of these requests are made, in any order and at any time
	faults  uint8     // crashes of nodes, restarts of the manager, and elections that depose a leader
}

var (
	shrinking = scenario{"shrink and cancel", 3, []int32{1, 2, 3}, [][]int32{{1}, nil}, 0, 3, 0}
	replacing = scenario{"replace and cancel", 4, []int32{1, 2, 3}, [][]int32{{4, 2, 3}, nil}, 0, 2, 1}
	witnessed = scenario{"move the witness", 4, []int32{1, 2}, [][]int32{{1}}, 4, 2, 1}
	scenarios = []scenario{
		shrinking, replacing, witnessed,
		{"move the only replica", 3, []int32{1}, [][]int32{{2}, {3}, nil}, 0, 2, 1},
		{"replace the witness by a replica", 3, []int32{1, 2}, [][]int32{{1, 3}, nil}, 0, 2, 1},
		{"change the target", 5, []int32{1, 2, 3}, [][]int32{{1, 2, 4}, {3, 4, 5}}, 0, 2, 0},
	}
)

// rule is one of the rules in the package comment, which a search can switch off.
type rule string

const (
	controllerEpoch rule = "the controller's check of the epoch"
	groupEpoch      rule = "the check of the group's epoch"
	confirmation    rule = "the confirmation of the leader"
	barrier         rule = "the read barrier"
)

func TestModelOfReassignmentIsSafeAndCanFinish(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			s.faults += uint8(*modelFaults)
			states, violation := newModel(t, s, "").search()
			if t.Logf("%d states", states); violation != "" {
				t.Error(violation)
			}
		})
	}
}

func TestModelOfReassignmentNeedsEachRule(t *testing.T) {
	for _, test := range []struct {
		scenario
		off rule
	}{
		{shrinking, controllerEpoch}, {replacing, groupEpoch}, {replacing, confirmation}, {replacing, barrier},
		{witnessed, confirmation}, {witnessed, barrier},
	} {
		t.Run(fmt.Sprint(test.name, " without ", test.off), func(t *testing.T) {
			states, violation := newModel(t, test.scenario, test.off).search()
			if t.Logf("%d states: %s", states, violation); !strings.Contains(violation, "deleted") {
				t.Error("want a voter to be deleted")
			}
		})
	}
}

// vertex is a state that the search has reached.
type vertex struct {
	state   modelState
	parent  int32
	by      step
	sources []int32 // the vertices that lead here without a fault or a request
}

// search explores all states, breadth first. It returns their number, and the shortest way to a violation.
func (m *model) search() (states int, violation string) {
	graph := []*vertex{{state: m.first}}
	known := map[modelState]int32{m.first: 0}
	var finished []int32
	for at := int32(0); int(at) < len(graph); at++ {
		s := graph[at].state
		if problem := m.violation(s); problem != "" {
			return len(graph), problem + trace(graph, at)
		}
		if m.finished(s) {
			finished = append(finished, at)
		}
		m.steps(s, func(by step, next modelState) {
			if next == s {
				return
			}
			to, seen := known[next]
			if !seen {
				to = int32(len(graph))
				known[next], graph = to, append(graph, &vertex{state: next, parent: at, by: by})
			}
			if next.faults == s.faults && next.changes == s.changes {
				graph[to].sources = append(graph[to].sources, at)
			}
		})
	}
	canFinish := make([]bool, len(graph))
	for len(finished) > 0 {
		at := finished[0]
		if finished = finished[1:]; !canFinish[at] {
			canFinish[at], finished = true, append(finished, graph[at].sources...)
		}
	}
	if at := slices.Index(canFinish, false); at >= 0 {
		return len(graph), "the reassignment cannot finish" + trace(graph, int32(at))
	}
	return len(graph), ""
}

func trace(graph []*vertex, at int32) (text string) {
	for ; at > 0; at = graph[at].parent {
		text = fmt.Sprintf("\n"+graph[at].by.format, graph[at].by.value) + text
	}
	return text
}

// violation returns the invariant that a state breaks. A replica counts as deleted as soon as the controller's
// image has dropped it.
func (m *model) violation(s modelState) string {
	kept := s.log.listed
	switch {
	case !s.members.quorum(kept):
		return "the quorum is deleted"
	case s.members.voting()&^kept != 0:
		return "a voter is deleted"
	case s.members.voting()&s.current&^m.witnesses == 0:
		return "no voter has the committed records"
	case s.members.quorum(^s.current):
		return "a quorum lacks committed entries"
	}
	return ""
}

// finished reports whether the image and the group agree, and have nothing left to do.
func (m *model) finished(s modelState) bool {
	p := s.log.partition
	return !p.Reassigning() && len(p.Dismissed) == 0 && s.leader.node != 0 && !s.proposing() &&
		s.members == membership{voters: s.log.listed}
}
