package report

import (
	"testing"

	"github.com/chronik-go/chronik/raftactor/health"
)

func TestStopDoesNotWaitForAGroupWhoseMajorityIsDown(t *testing.T) {
	// Node 3 is behind, and nodes 4 and 5 are down.
	view := &health.View{Nodes: []health.Node{{ID: 2, Reach: health.Linked}, {ID: 3, Reach: health.Linked}}}
	for _, test := range []struct {
		voters []int32
		waits  bool
	}{
		{[]int32{1}, false}, {[]int32{1, 2}, false}, {[]int32{4}, false}, {[]int32{1, 4, 5}, false},
		{[]int32{1, 4}, true}, {[]int32{1, 2, 3}, true}, {[]int32{1, 2, 4}, true}, {[]int32{1, 3, 4}, true},
	} {
		err := checkVoters(view, 1, test.voters, func(id int32) bool { return id != 3 })
		if (err != nil) != test.waits {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
