package admin

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/raftactor/health"
)

func TestHealthDecidesProblemsWarningsAndReadiness(t *testing.T) {
	with := func(causes ...health.Cause) health.Node { return health.Node{Causes: causes} }
	hung, slow := health.Cause{Kind: health.DiskHangs, Tolerated: "all do"}, health.Cause{Kind: health.DiskSlow, Tolerated: "all are"}
	for _, test := range []struct {
		node          health.Node
		problem       string
		warnings      int
		ready, delays bool
	}{
		{with(health.Cause{Kind: health.Paused}, health.Cause{Kind: health.Restarted}), "", 2, true, false},
		{with(slow), "because all are", 0, true, false},
		{with(health.Cause{Kind: health.DiskSlow, Grade: health.Impaired}), "uses its disk", 0, false, true},
		{with(hung), "does not exit, because all do", 0, false, true},
		{with(hung, slow), "because all do", 0, true, true},
		{with(health.Cause{Kind: health.ActorHangs}), "restart the node", 0, true, true},
		{with(health.Cause{Kind: "unknown", Grade: health.Stalled}), "read its log", 0, false, true},
		{with(health.Cause{Kind: health.LinkBroken, Grade: health.PartlyLinked}), "Raft port", 0, true, true},
		{health.Node{Grade: health.OnProbation, Lapses: 2}, "", 1, true, false},
		{health.Node{Grade: health.OnProbation, Lapses: 3}, "again and again", 0, true, false},
	} {
		test.node.ID, test.node.Reach = 1, health.Linked
		o := Options{
			Ready:  func() error { return CheckFit(&test.node) },
			Status: func() Status { return Status{NodeID: 1, Health: []health.Node{test.node, {ID: 2}}} },
		}
		s := o.fullStatus()
		if len(s.Problems) != min(len(test.problem), max(len(test.node.Causes), 1)) || !strings.Contains(strings.Join(s.Problems, ""), test.problem) ||
			len(s.Warnings) != test.warnings || s.Ready != test.ready || o.delaysRestart() != test.delays {
			t.Errorf("%+v: got %q, %q, ready %t", test, s.Problems, s.Warnings, s.Ready)
		}
	}
}

func TestAStalledNodeShowsTheListOfAPeer(t *testing.T) {
	s := Status{
		NodeID: 1, Controller: -1, Health: []health.Node{{ID: 1, Grade: health.Stalled}},
		Peers: []Findings{{Node: 2, List: []Alarm{{Text: "node 1 hangs"}}}},
	}
	s.OfflineCount = 19
	if s.Diagnose(); len(s.Problems) != 1 || s.Problems[0] != "node 1 hangs" || s.Findings().NoController {
		t.Errorf("got %q and %+v", s.Problems, s.Findings())
	}
}
