package admin

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func TestPlacementIsReportedAsProblemOrWarning(t *testing.T) {
	risk := []placement.RackRisk{{Rack: "a", Metadata: true, Partitions: 7}}
	for _, test := range []struct {
		problem, warning string
		change           func(s *Status)
	}{
		{"", "", func(*Status) {}},
		{"", "", func(s *Status) { s.Nodes[2].State = NodeDraining }},
		{"", "", func(s *Status) { s.Nodes[2].Replicas = 0 }},
		{"", "cluster rebalance gives it", func(s *Status) { s.Nodes[2].Replicas, s.AutomaticMoves = 0, "off" }},
		{"", "automatic-moves on agrees", func(s *Status) { s.AutomaticMoves = "undecided" }},
		{"", "set rack on node 3", func(s *Status) { s.Nodes[2].Rack = "" }},
		{"", "the metadata and 7 partitions; automatic moves spread", func(s *Status) { s.RackRisks = risk }},
		{"", "cluster rebalance spreads", func(s *Status) { s.RackRisks, s.AutomaticMoves = risk, "off" }},
		{"", "3 racks, and they are in 2", func(s *Status) { s.RackRisks, s.Nodes[2].Rack = risk, "a" }},
		{"", "too full", func(s *Status) { s.Obstacles = []placement.Obstacle{{Text: "too full", Disk: true}} }},
		{"cannot move", "", func(s *Status) { s.Obstacles = []placement.Obstacle{{Text: "cannot move"}} }},
		{"maintenance off 3", "", func(s *Status) { s.Nodes[2].Alive, s.Nodes[2].State = false, NodeMaintenance }},
		{"remove-node 3", "", func(s *Status) { s.Nodes[2].Alive, s.Nodes[2].Failed = false, true }},
	} {
		s := Status{Ready: true, ClusterStatus: ClusterStatus{AutomaticMoves: "on"}}
		for i, rack := range []string{"a", "b", "c"} {
			s.Nodes = append(s.Nodes, NodeStatus{
				ID: int32(i + 1), Alive: true, Registered: true, Rack: rack, State: NodeActive, Replicas: 7,
			})
		}
		test.change(&s)
		only := func(got []string, want string) bool {
			return len(got) == min(len(want), 1) && strings.Contains(strings.Join(got, ""), want)
		}
		if problems, warnings := s.findProblems(), s.PlacementWarnings(); !only(problems, test.problem) || !only(warnings, test.warning) {
			t.Errorf("got %q and %q, want %q and %q", problems, warnings, test.problem, test.warning)
		}
	}
}

func TestAReplicaThatMovesToANodeLeavesItReady(t *testing.T) {
	moving := PartitionStatus{Leader: 1, Replicas: []int32{1, 2}, InSync: []int32{1}, Adding: []int32{2}}
	o := Options{
		Status:  func() Status { return Status{NodeID: 2} },
		Cluster: func() ClusterStatus { return ClusterStatus{Unsettled: []PartitionStatus{moving}} },
	}
	if err := o.checkCaughtUp(); err != nil {
		t.Error(err)
	}
}
