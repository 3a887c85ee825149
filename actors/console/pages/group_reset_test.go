package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestAGroupIsMovedWhenItsMovesWereSeen: to each kind of place, and wrong ones are refused in words of the
// page.
func TestAGroupIsMovedWhenItsMovesWereSeen(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("shipments")
		c.commit("walkers", "shipments", 5)
		c.commit("models", "shipments", 3)
		b := c.browse(2)
		const at, was = "/groups/walkers", "\n<td class=\"n\">5</td>" // a position
		for _, test := range []struct {
			fields []string
			says   string
		}{
			{[]string{"to", "start"}, "60 records will be read again."},
			{[]string{"to", "records", "records", "-2", "topics", "shipments:0-1"}, "4 records will be read again."},
			{[]string{"to", "offset", "offset", "7", "topics", "shipments:3"}, "2 records will be skipped"},
			{[]string{"to", "like", "like", "models"}, "24 records will be read again."},
			{[]string{"to", "time", "time", "1991-01-01T00:00", "zone", "60"}, "60 records will be read again."},
			{[]string{"to", "time", "time", "soon"}, `"soon" is no`},
			{[]string{"to", "offset", "offset", "-1"}, `"-1" is no offset`},
			{[]string{"to", "offset", "offset", "5"}, "The group already has these offsets."},
			{[]string{"to", "records", "records", "few"}, `"few" is no number of records`},
			{[]string{"to", "like"}, "Name the group"},
			{[]string{"to", "like", "like", "nobody"}, "has no positions"},
			{[]string{"to", "start", "topics", "shipments:x"}, `"x" is no partition of shipments`},
			{[]string{}, "Choose what to reset the offsets to."},
		} {
			_, text := b.post(at, append([]string{"do", "move"}, test.fields...)...)
			if text = html.UnescapeString(text); !strings.Contains(text, test.says) || strings.Contains(text, "--to") {
				t.Errorf("%v: got %s, want %q", test.fields, text, test.says)
			}
		}
		if _, text := b.get(at); strings.Count(text, was) != int(stage.Topics["shipments"]) {
			t.Fatalf("got %s, want that nothing has moved yet", text)
		}
		if _, text := b.post(at, "again", formOf("do", "move", "to", "start").Encode()); !strings.Contains(
			text, "The offsets of group walkers were reset.") || strings.Contains(text, was) {
			t.Errorf("got %s, want it at the start", text)
		}
	})
}

// TestAGroupInUseStaysWhereItIs: its members would not notice, so they have to stop first. Then it can be
// deleted.
func TestAGroupInUseStaysWhereItIs(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("payments")
		client := c.read("night-watch", "payments")
		b := c.browse(1)
		const at = "/groups/night-watch"
		for _, fields := range [][]string{{"do", "move", "to", "start"}, {"do", "delete"}} {
			if _, text := b.post(at, fields...); !strings.Contains(text, "has 1 member (reader of payments at ") {
				t.Errorf("%v: got %s, want who has to stop", fields, text)
			}
		}
		deletion := formOf("do", "delete").Encode()
		client.Close()
		if _, text := b.post(at, "do", "delete"); !strings.Contains(text, "Delete group night-watch?") {
			t.Errorf("got %s, want a question", text)
		}
		if _, text := b.post(at, "again", deletion); !strings.Contains(text, "Group night-watch was deleted.") {
			t.Errorf("got %s, want that it is gone", text)
		}
		if status, _ := b.get(at); status != http.StatusNotFound {
			t.Errorf("got %d, want that it is gone", status)
		}
	})
}

// TestWhoMayNotMoveAGroupLeavesItAlone: the cluster refuses, and the page says so.
func TestWhoMayNotMoveAGroupLeavesItAlone(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		c.commit("billing", "orders", 5)
		c.makeUser("ida", "reads payments", "payments")
		b := c.browse(2).as("ida", "reads payments")
		if _, text := b.get("/groups"); strings.Contains(text, "billing") {
			t.Errorf("got %s, want no group that is not hers", text)
		}
		for _, do := range []string{"move", "delete"} {
			again := formOf("do", do, "to", "start").Encode()
			status, text := b.post("/groups/billing", "again", again)
			if status != http.StatusForbidden || !strings.Contains(text, "uthoriz") {
				t.Errorf("%s: got %d %s, want 403 and a sentence", do, status, text)
			}
		}
	})
}
