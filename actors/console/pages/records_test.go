package pages_test

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestTheNewestRecordsAreOnTop: a topic opens with its newest records of all partitions, whichever nodes lead
// them, and the next part has the ones before.
func TestTheNewestRecordsAreOnTop(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		b := c.browse(1)
		status, text := b.get("/records?topic=orders")
		if status != http.StatusOK || strings.Count(text, "<tr data-at=") != 50 {
			t.Fatalf("got %d and %d records, want 50: %s", status, strings.Count(text, "<tr data-at="), text)
		}
		seen := map[string]bool{}
		for pages := 0; ; pages++ {
			for _, fragment := range strings.Split(text, `<tr data-at="`)[1:] {
				at, _, _ := strings.Cut(fragment, `"`)
				if seen[at] {
					t.Fatalf("record %s comes twice", at)
				}
				seen[at] = true
			}
			more := moreOf(text)
			if more == "" {
				break
			}
			if status, text = b.get(more); status != http.StatusOK || pages > 100 {
				t.Fatalf("after %d pages: got %d %s", pages, status, text)
			}
		}
		if len(seen) < 1001 {
			t.Errorf("all pages have %d records, want the 1001 of the topic", len(seen))
		}
	})
}

// moreOf returns the address of the next part, "" if there is none.
func moreOf(text string) string {
	_, link, found := strings.Cut(text, `id="more" href="`)
	if !found {
		return ""
	}
	address, _, _ := strings.Cut(link, `"`)
	return html.UnescapeString(address)
}

// TestRecordsStayText: markup, marks that turn the direction of writing, and control characters of keys,
// values and headers are written out.
func TestRecordsStayText(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		b := c.browse(2)
		_, text := b.get("/records?topic=orders&value=onerror")
		for pages := 0; !strings.Contains(text, "<tr data-at=") && moreOf(text) != "" && pages < 100; pages++ {
			_, text = b.get(moreOf(text))
		}
		_, link, _ := strings.Cut(text, `class="n"><a href="`)
		link, _, _ = strings.Cut(link, `"`)
		_, one := b.get(link)
		for _, page := range []string{text, one} {
			if !strings.Contains(page, "&lt;img src=x") || !strings.Contains(page, `\u202e`) {
				t.Errorf("got %s, want the hostile record in it", page)
			}
			for _, bad := range []string{"<img", "\u202e", "\x1b", "\x07"} {
				if strings.Contains(page, bad) {
					t.Errorf("the page has %q", bad)
				}
			}
		}
	})
}

// TestWhoMayNotReadSeesNoRecords: the page says so, also to who may see the topic itself.
func TestWhoMayNotReadSeesNoRecords(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders", "payments")
		c.makeUser("tom", "reads payments", "payments")
		b := c.browse(1).as("tom", "reads payments")
		if status, text := b.get("/records?topic=payments"); status != http.StatusOK || !strings.Contains(text, "customer-") {
			t.Errorf("his topic: got %d %s", status, text)
		}
		refused := func() {
			t.Helper()
			for _, path := range []string{"/records?topic=orders", "/records/orders/0/1", "/records/lines?topic=orders&at=0.1"} {
				status, text := b.get(path)
				if status != http.StatusForbidden || !strings.Contains(text, "ou may not read the records of orders") ||
					strings.Contains(text, "customer-") {
					t.Errorf("GET %s: got %d %s, want 403 and a sentence", path, status, text)
				}
			}
		}
		refused()
		c.allow("tom", kmsg.ACLOperationDescribe, "orders")
		c.eventually("he sees the topic", func() bool {
			_, text := b.get("/topics")
			return strings.Contains(text, "orders")
		})
		refused()
		if status, text := b.post("/records?topic=payments", "do", "write", "value", "x"); status != http.StatusForbidden {
			t.Errorf("write: got %d %s, want 403", status, text)
		}
	})
}

// TestARecordIsWrittenAndCopied: null and empty are different things, and what is copied as JSON is written
// again as it was.
func TestARecordIsWrittenAndCopied(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(3)
		b.post("/topics", "do", "create", "name", "copied", "partitions", "1")
		const at = "/records?topic=copied"
		for _, form := range [][]string{
			{"do", "write", "key", "a", "value", "two\r\nlines", "headers", "source=shop\r\nempty=\r\n", "partition", "0"},
			{"do", "write", "key", "", "value", "", "null", "on"},
			{"do", "write", "key", "", "empty", "on", "value", stage.Hostile},
		} {
			if status, text := b.post(at, form...); status != http.StatusOK || !strings.Contains(text, "Written to partition 0") {
				t.Fatalf("%v: got %d %s", form, status, text)
			}
		}
		_, lines := b.get("/records/lines?topic=copied&at=0.0,0.1,0.2")
		for _, want := range []string{
			`"key":"a","value":"two\nlines","headers":[{"key":"source","value":"shop"},{"key":"empty","value":""}]}`,
			`"key":null,"value":null`, `"key":"","value":"<img`,
		} {
			if !strings.Contains(lines, want) {
				t.Errorf("got %s, want %s in it", lines, want)
			}
		}
		if _, text := b.post(at, "do", "lines", "lines", lines); !strings.Contains(text, "3 records were written.") {
			t.Errorf("got %s, want three more records", text)
		}
		if _, again := b.get("/records/lines?topic=copied&at=0.5"); !strings.Contains(again, `"key":"","value":"<img`) {
			t.Errorf("got %s, want the third record again", again)
		}
		if status, text := b.post(at, "do", "write", "value", "x", "null", "on"); status != http.StatusBadRequest {
			t.Errorf("a value that has text and is null: got %d %s, want 400", status, text)
		}
	})
}

// TestBytesAreShownAsBytes: what begins like the messages of a schema registry is not guessed at, and a value
// of a megabyte is shown by its beginning.
func TestBytesAreShownAsBytes(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("shapes", 1)
		large := strings.Repeat("lamp ", 199_000)
		for _, value := range []string{"\x00\x00\x00\x00\x07lamp", `{"a": [1, 2]}`, large} {
			c.produce(&kgo.Record{Topic: "shapes", Value: []byte(value)})
		}
		b := c.browse(1)
		_, text := b.get("/records?topic=shapes")
		if !strings.Contains(text, "00 00 00 00 07 6c 61 6d 70") || len(text) > 50_000 {
			t.Errorf("got %d bytes: %.9000s", len(text), text)
		}
		pages := map[string]bool{}
		for _, fragment := range strings.Split(text, `class="n"><a href="`)[1:] {
			link, _, _ := strings.Cut(fragment, `"`)
			_, one := b.get(link)
			for _, want := range []string{"lamp|", "JSON, 13 B", "the beginning of 971.7 KiB"} {
				pages[want] = pages[want] || strings.Contains(one, want)
			}
			if len(one) > 200_000 {
				t.Errorf("%s has %d bytes", link, len(one))
			}
		}
		if len(pages) != 3 || !pages["lamp|"] || !pages["JSON, 13 B"] || !pages["the beginning of 971.7 KiB"] {
			t.Errorf("got %v, want a dump, readable JSON and the beginning of a long text", pages)
		}
	})
}
