package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestATopicFromCreationToDeletion goes the way of a person: the topic is made, changed, gets partitions, and
// is deleted when its name was typed.
func TestATopicFromCreationToDeletion(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(2)
		says := func(want string) func(status int, text string) {
			return func(status int, text string) {
				t.Helper()
				if !strings.Contains(html.UnescapeString(text), want) {
					t.Fatalf("got %d %s, want %q", status, text, want)
				}
			}
		}
		const at = "/topics/lamps"
		says("Topic lamps was created.")(b.post("/topics", "do", "create", "name", "lamps", "partitions", "2", "copies",
			"3", "configs", "retention.ms=7d\n"))
		says("604800000 (7d 0h)")(b.get(at))
		says("retention.ms is 3600000 (1h 0m), was 604800000")(b.post(at, "do", "set", "key", "retention.ms", "value", "1h"))
		says("loses each record once it is older than 7 ms")(b.post(at, "do", "set", "key", "retention.ms", "value", "7"))
		lowering := formOf("do", "set", "key", "retention.ms", "value", "7").Encode()
		says("Nothing was changed.")(b.post(at, "again", lowering))
		says("retention.ms is 7, was")(b.post(at, "again", lowering, "word", "lamps"))
		says("nonsense")(b.post(at, "do", "set", "key", "nonsense", "value", "1"))
		says("Add 2 partitions to lamps?")(b.post(at, "do", "partitions", "partitions", "4"))
		says("lamps has 4 partitions, had 2")(b.post(at, "again", formOf("do", "partitions", "partitions", "4").Encode()))
		says("cannot become fewer")(b.post(at, "do", "partitions", "partitions", "1"))

		deletion := formOf("do", "delete").Encode()
		says("Delete topic lamps?")(b.post(at, "do", "delete"))
		says("Nothing was changed.")(b.post(at, "again", deletion, "word", "lamp"))
		says("Topic lamps was deleted.")(b.post(at, "again", deletion, "word", "lamps"))
		if status, text := b.get(at); status != http.StatusNotFound {
			t.Errorf("got %d %s, want that it is gone", status, text)
		}
	})
}

// TestTextOfOthersStaysText: names that look like markup, turn the direction of writing or have control
// characters are written out.
func TestTextOfOthersStaysText(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		c.commit(stage.Hostile, "orders", 5)
		_, text := c.browse(1).get("/topics/orders/groups")
		if !strings.Contains(text, "&lt;img src=x") {
			t.Errorf("got %s, want the hostile group in it", text)
		}
		for _, bad := range []string{"<img", "\u202e", "\x1b", "\x07"} {
			if strings.Contains(text, bad) {
				t.Errorf("the page has %q", bad)
			}
		}
	})
}
