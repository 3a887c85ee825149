package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestANodeIsAnnouncedAndTakenBack: who is expected is shown with the configuration that it needs, until it is
// removed.
func TestANodeIsAnnouncedAndTakenBack(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		b := c.browse(1)
		fields := []string{"do", "add", "node", "7", "raft", "seven:5001"}
		if _, text := b.post("/nodes", fields...); !strings.Contains(text, "Add node 7?") {
			t.Fatalf("got %s, want what will happen", text)
		}
		b.post("/nodes", "again", formOf(fields...).Encode())
		_, text := b.get("/nodes")
		for _, want := range []string{"expected", "node_id = 7", `raft = "seven:5001"`, "to 3"} {
			if !strings.Contains(html.UnescapeString(text), want) {
				t.Errorf("the page lacks %s", want)
			}
		}
		fields[1] = "remove"
		if _, text := b.post("/nodes", "again", formOf(fields[:4]...).Encode()); !strings.Contains(text, "Node 7 has left.") {
			t.Errorf("got %s, want that it has left", text)
		}
	})
}

// TestNoDataIsGivenUpByAccident: not without the words for it, and a node that answers is pointed out.
func TestNoDataIsGivenUpByAccident(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		says := teller(t, c.browse(1), "/nodes")
		says("Node 3 answers", "do", "remove", "node", "3", "lost", "on")
		says("That is not give up 3. Nothing was changed.", "again", "do=remove&node=3&lost=on")
		if text := says("Remove node 3?", "do", "remove", "node", "3", "fewer", "on"); strings.Contains(text, "lost for good") {
			t.Errorf("got %s, want a question without a loss", text)
		}
	})
}

// TestNodesAreBalancedByWhoMay: others get a sentence.
func TestNodesAreBalancedByWhoMay(t *testing.T) {
	withPublicStatus(t, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		again := formOf("do", "balance").Encode()
		b := c.browse(2).as(stage.Admin, stage.Password)
		if _, text := b.post("/nodes", "do", "balance"); !strings.Contains(text, "Node 3 has ") {
			t.Errorf("got %s, want what each node has", text)
		}
		if _, text := b.post("/nodes", "again", again); !strings.Contains(text, "Replicas are being spread over the nodes.") {
			t.Errorf("got %s, want that it was done", text)
		}
		b = c.looker(2, "dora")
		if status, text := b.post("/nodes", "again", again); status != http.StatusForbidden {
			t.Errorf("got %d %s, want 403", status, text)
		}
		if status, _ := b.get("/nodes"); status != http.StatusOK {
			t.Errorf("got %d, want that everybody may look", status)
		}
	})
}
