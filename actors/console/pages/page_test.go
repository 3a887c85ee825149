package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// between returns what stands between two texts, "" if they are not there.
func between(text, before, after string) string {
	_, rest, _ := strings.Cut(text, before)
	found, _, is := strings.Cut(rest, after)
	if !is {
		return ""
	}
	return found
}

// TestWhatWasAgreedToIsDoneOnce: a form that is sent twice, or long after its question, finds the group
// elsewhere, and asks again.
func TestWhatWasAgreedToIsDoneOnce(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("shipments")
		c.commit("hasty", "shipments", 5)
		b := c.browse(1)
		const at = "/groups/hasty"
		_, question := b.post(at, "do", "move", "to", "records", "records", "-2")
		again := html.UnescapeString(between(question, `name="again" value="`, `"`))
		if _, text := b.post(at, "again", again); !strings.Contains(text, "The offsets of group hasty were reset.") {
			t.Fatalf("got %s, want that it was moved", text)
		}
		if _, text := b.post(at, "again", again); !strings.Contains(text, "Reset the offsets of group hasty?") ||
			!strings.Contains(text, "Nothing was done") {
			t.Errorf("got %s, want another question", text)
		}
		if _, text := b.get(at); strings.Count(text, "\n<td class=\"n\">3</td>") != int(stage.Topics["shipments"]) {
			t.Errorf("got %s, want it two records back", text)
		}
	})
}

// TestWhatAPageSaysStays: the part of the page that is made anew every few seconds does not have it, and a
// question has no such part.
func TestWhatAPageSaysStays(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		b := c.browse(1)
		status, text := b.post("/topics", "do", "create", "name", "no name", "configs", "a=1\r\nb=2")
		flash, _, _ := strings.Cut(text, `<div id="live">`)
		if status == http.StatusOK || !strings.Contains(flash, "cannot be the name of a topic") {
			t.Errorf("got %d %s, want the reason above the live part", status, text)
		}
		if !strings.Contains(text, ">a=1\nb=2</textarea>") {
			t.Errorf("got %s, want what was typed as it was", text)
		}
		if _, text = b.post("/topics/orders", "do", "delete"); strings.Contains(text, "data-live") {
			t.Errorf("got %s, want a question that stands still", text)
		}
	})
}

// TestAnonymousRequestsCostLittle: a login is short, and programs that only ask whether somebody is there are answered.
func TestAnonymousRequestsCostLittle(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(1)
		if status, _ := b.post("/login", "user", strings.Repeat("a", 100<<10), "password", "x"); status != http.StatusBadRequest {
			t.Errorf("a login of 100 KiB: got %d, want 400", status)
		}
		b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		request := b.request(http.MethodHead, "/", "")
		request.Header.Set("Accept", "*/*")
		if status, _ := b.send(request); status != http.StatusOK {
			t.Errorf("HEAD /: got %d, want 200", status)
		}
	})
}
