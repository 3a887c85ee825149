package cluster

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/show"
)

func TestWitnessesAreShownWhereThereAreSome(t *testing.T) {
	for _, count := range []int{0, 7} {
		s := admin.Status{ClusterStatus: admin.ClusterStatus{Nodes: []admin.NodeStatus{{ID: 2}, {ID: 3}}}}
		s.Nodes[1].Witnesses = count
		var out strings.Builder
		printNodes(show.NewPrinter(&out, false, false), &s)
		if strings.Contains(out.String(), "WITNESSES") != (count > 0) {
			t.Errorf("%d witnesses:\n%s", count, out.String())
		}
	}
}
