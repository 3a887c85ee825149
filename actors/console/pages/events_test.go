package pages_test

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestTheTimelineOutlivesANode(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 3)
		b := c.browse(1)
		shows := func(path, want string) {
			c.eventually(want, func() bool { _, text := b.get(path); return strings.Contains(text, want) })
		}
		shows("/events?topic=orders", "Topics were created (topic orders)")
		time.Sleep(5 * time.Second)
		c.kill(3)
		shows("/events?node=3", "Problem begins: node 3 cannot be reached")
		b.shows("/events?node=3", http.StatusOK, "Node 3 does not answer, so")
		b.shows("/events?since=yesteryear", http.StatusOK, "is no point in time")
		if _, text := b.get("/events?kind=node-started&node=3"); !strings.Contains(text, "Node 3 has started") {
			t.Errorf("the start of the node has not outlived it: %s", text)
		}
		if _, text := b.get("/events?topic=other"); strings.Contains(text, "orders") {
			t.Errorf("another topic has the events %s", text)
		}
	})
}
