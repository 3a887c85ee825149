package statustext

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

func TestAPlanIsPutInWords(t *testing.T) {
	for want, node := range map[string]reconciler.Node{
		"active":                               {State: "active", Available: true},
		"down":                                 {State: "active"},
		"down, repair in 12m":                  {State: "active", RepairInSeconds: 700},
		"down, failed (2.0 KiB left)":          {State: "active", Failed: true, BytesLeft: 2048, SecondsLeft: -1},
		"draining (2.0 KiB and about 9s left)": {State: "draining", Available: true, BytesLeft: 2048, SecondsLeft: 9},
	} {
		if got := PlannedState(node); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for want, move := range map[string]reconciler.Move{
		"replica from node 2 to node 4": {From: []int32{1, 2}, To: []int32{1, 4}},
		"drop the replica on node 2":    {From: []int32{1, 2}, To: []int32{1}},
		"leader from node 1 to node 2":  {From: []int32{1, 2}, To: []int32{2, 1}},
		"new witness on node 3":         {Kind: "witness", To: []int32{3}},
	} {
		if got := MoveChange(move); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
