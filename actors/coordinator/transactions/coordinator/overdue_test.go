package coordinator

import "testing"

func TestUnansweredMarkersAreSentAgain(t *testing.T) {
	for _, test := range []struct{ leader, timeouts, age int }{{1, 0, 4}, {1, 1, 8}, {1, 9, 16}, {2, 9, 2}} {
		request := markerRequest{node: 1, items: []*pendingMarker{{timeouts: test.timeouts}}}
		leader := func(string, int32) (int32, bool, bool) { return int32(test.leader), true, true }
		if request.isOverdue(test.age-1, leader) || !request.isOverdue(test.age, leader) {
			t.Errorf("%+v: the request does not become overdue at that age", test)
		}
	}
}
