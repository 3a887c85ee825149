package conn_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

func writersIn(nodes []kit.Node) (names []string) {
	for _, node := range nodes {
		if names = append(names, writersIn(node.Children)...); strings.HasPrefix(node.Name, "write-") {
			names = append(names, node.Name)
		}
	}
	return names
}

func TestAWriteActorTakesTheNextRequestUntilItIsIdleOrFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveWithFaults(t, kit.Fault{Path: "**/write-*", Message: "*.Proposed", Nth: 5, Point: kit.After})
		c, seen := s.dial(), map[string]bool{}
		for i := range 8 {
			code := codeOf(t, c.roundTrip(produceOf(9, -1, "orders", 0, batchOf("line"))))
			if code != protocol.None && (i != 4 || code != protocol.RequestTimedOut) {
				t.Fatalf("request %d: got %v", i, code)
			}
			time.Sleep(700 * time.Millisecond)
			for _, name := range writersIn(s.System.Tree()) {
				seen[name] = true
			}
		}
		time.Sleep(2 * time.Second)
		if left := writersIn(s.System.Tree()); len(seen) != 2 || len(left) > 0 {
			t.Errorf("got the actors %v and then %v, want two and then none", seen, left)
		}
	})
}
