package pages_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestTheTimelineOutlivesANode(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 3)
		b := c.browse(1)
		shows := func(path, want string) {
			c.eventually(want, func() bool { _, text := b.get(path); return strings.Contains(text, want) })
		}
		shows("/events?topic=orders", "Topics were created (topic orders)")
		c.kill(3)
		shows("/events?node=3", "Problem begins: node 3 cannot be reached")
		b.shows("/events?node=3", http.StatusOK, "Node 3 does not answer, so")
		b.shows("/events?since=yesteryear", http.StatusOK, "is no point in time")
		if _, text := b.get("/events?topic=other"); strings.Contains(text, "orders") {
			t.Errorf("another topic has the events %s", text)
		}
	})
}
