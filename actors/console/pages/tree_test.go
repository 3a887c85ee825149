package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestTheTreeOfAnyNode: each node shows the actors of all, and an actor has a page with its card.
func TestTheTreeOfAnyNode(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		b := c.browse(1)
		_, text := b.get("/tree?node=2")
		for _, want := range []string{"Tree of node 2", ">link-1</a>", "/tree/2/broker/raft?q=group-", "group commit"} {
			if !strings.Contains(text, want) {
				t.Errorf("the page of node 2 lacks %s", want)
			}
		}
		_, text = b.get("/tree/2/broker/raft/link-1")
		if !strings.Contains(text, "raftactor/link/doc.go") || !strings.Contains(text, "console of node 2") {
			t.Errorf("got %s, want a card, and the way to make it fail", text)
		}
		for _, path := range []string{"/tree/1/broker/nobody", "/tree/x/broker", "/tree?node=99"} {
			if status, _ := b.get(path); status != http.StatusNotFound {
				t.Errorf("GET %s: got %d, want 404", path, status)
			}
		}
	})
}

// TestAnActorThatIsMadeToFailHeals: the plan has the words of its card, and its page says when it was built
// again.
func TestAnActorThatIsMadeToFailHeals(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		const at = "/tree/1/broker/storage/janitor"
		b := c.browse(1)
		if _, text := b.post(at, "do", "fail", "how", "once"); !strings.Contains(text, "Make janitor fail?") ||
			!strings.Contains(text, "Loses: ") {
			t.Fatalf("got %s, want what will happen", text)
		}
		failure := formOf("do", "fail", "how", "once").Encode()
		if status, text := b.post(at, "again", failure); status != http.StatusOK {
			t.Fatalf("got %d %s", status, text)
		}
		c.eventually("the actor has healed", func() bool {
			_, text := b.get(at)
			return strings.Contains(text, "was built again") && strings.Contains(text, "injected fault")
		})
		if _, text := b.get("/tree"); !strings.Contains(text, "Failed and healed") {
			t.Errorf("got %s, want the failure in it", text)
		}
		if _, text := b.post("/tree/1/broker/storage/wal", "do", "fail", "how", "once"); !strings.Contains(text, `name="word"`) {
			t.Errorf("got %s, want a word to be typed before a node stops", text)
		}
	})
}

// TestWhoMayNotMakesNothingFail: it takes the lacks the permission ALTER.
func TestWhoMayNotMakesNothingFail(t *testing.T) {
	withPublicStatus(t, func(t *testing.T, c *cluster) {
		b := c.looker(1, "carl")
		again := formOf("do", "fail", "how", "once").Encode()
		status, text := b.post("/tree/1/broker/storage/janitor", "again", again)
		if status != http.StatusForbidden || !strings.Contains(html.UnescapeString(text), "lacks the permission ALTER") {
			t.Errorf("got %d %s, want 403 and a sentence", status, text)
		}
		_, text = c.browse(1).as(stage.Admin, stage.Password).get("/tree/1/broker/storage/janitor")
		if strings.Contains(text, "at its next message.</p>") || strings.Contains(text, "injected") {
			t.Errorf("got %s, want that nothing is armed", text)
		}
	})
}
