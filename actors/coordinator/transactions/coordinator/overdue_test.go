package coordinator

import "testing"

func TestUnansweredMarkersAreSentAgain(t *testing.T) {
	for _, test := range []struct{ leader, timeouts, age int }{{1, 0, 4}, {1, 1, 8}, {1, 9, 16}, {2, 9, 2}} {
		request := markerRequest{node: 1, items: []*pendingMarker{{timeouts: test.timeouts}}}
		leader := func(string, int32) (int32, bool, bool) { return int32(test.leader), true, true }
		younger := request
		if younger.age, request.age = test.age-1, test.age; younger.isOverdue(leader) || !request.isOverdue(leader) {
			t.Errorf("%+v: the request does not become overdue at that age", test)
		}
	}
}
