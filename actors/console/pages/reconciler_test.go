package pages_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestThePlanPageStoresIntentsForWhoMay(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		_, err := c.admin.CreateTopic(c.ctx, 3, 1, nil, "orders")
		c.must(err)
		operator, other := c.browse(1).as(stage.Admin, stage.Password), c.looker(1, "dora")
		for _, step := range []struct{ path, do, node, asks, shows string }{
			{"/plan", "automatic-off", "", "Turn automatic moves off?", "Turn automatic moves on…"},
			{"/plan", "automatic-on", "", "0 moves are held", "Turn automatic moves off…"},
			{"/plan", "maintenance-on", "1", "maintenance of node 1?", "End maintenance"},
			{"/plan", "maintenance-on", "2", "maintenance of node 2?", "End maintenance"},
			{"/nodes", "remove", "3", "Remove node 3?", "cannot move: no other node is active"},
			{"/plan", "cancel-removal", "3", "", "Start maintenance…"},
			{"/plan", "maintenance-off", "2", "", `Node 2</th><td><span class="state good">active`},
		} {
			fields := []string{"do", step.do, "node", step.node, "fewer", "on"}
			if step.asks != "" {
				if _, text := operator.post(step.path, fields...); !strings.Contains(text, step.asks) {
					t.Fatalf("%s: got %s, want %q", step.do, text, step.asks)
				}
				fields = []string{"again", formOf(fields...).Encode()}
			}
			if status, text := other.post(step.path, fields...); status != http.StatusForbidden {
				t.Fatalf("%s without the permission: got %d %s", step.do, status, text)
			}
			if status, text := operator.post(step.path, fields...); status != http.StatusOK {
				t.Fatalf("%s: got %d %s", step.do, status, text)
			}
			if _, text := operator.get("/plan"); !strings.Contains(text, step.shows) {
				t.Fatalf("%s: got %s, want %q", step.do, text, step.shows)
			}
		}
	})
}

func TestARunningMoveIsShownWithItsReason(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		b := c.browse(1)
		move := func(want string, to ...int32) {
			_, err := c.admin.AlterPartitionAssignments(c.ctx, kadm.AlterPartitionAssignmentsReq{"orders": {0: to}})
			c.must(err)
			c.eventually(want, func() bool { _, text := b.get("/plan"); return strings.Contains(text, want) })
		}
		move("Nothing is being moved", 1)
		c.kill(3)
		move("<td>running</td><td>replica from node 1 to node 3</td><td>an operator asked for it", 3)
		_, first := b.get("/metrics")
		_, second := c.browse(2).get("/metrics")
		if got := strings.Count(first+second, `chronik_reconciler_moves{reason="manual",state="running"} 1`); got != 1 {
			t.Errorf("got the series of the move %d times, want it from the controller only", got)
		}
	})
}
