package pages

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestANodeWithoutAStatusIsOneAlarm(t *testing.T) {
	for _, alive := range []bool{true, false} {
		own := admin.Status{NodeID: 1, Controller: 1, Ready: true}
		own.Nodes = []admin.NodeStatus{{ID: 1, Registered: true, Alive: true}, {ID: 2, Registered: true, Alive: alive}}
		if got := alarmsOf(&own, nodeRows(own, map[int32]*admin.Status{1: &own})); len(got) != 1 {
			t.Errorf("alive %t: got %v, want one alarm", alive, got)
		}
	}
}
