package pages_test

import (
	"html"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestBeginningWithATimeShowsExactlyTheRecordsFromThenOn(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("late", 1)
		begin := time.Now().Add(-time.Hour)
		for i, value := range []string{"early-1", "late-1", "early-2", "late-2", "early-3"} {
			at := begin.Add(time.Duration(i%2) * 50 * time.Minute)
			c.produce(&kgo.Record{Topic: "late", Value: []byte(value), Timestamp: at})
		}
		b := c.browse(2)
		for _, query := range []string{"from=30m", "from=30m&value=-"} {
			rows := b.tableRows("/topics/late/records?" + query)
			if len(rows) != 2 || !strings.Contains(rows[0], "late-1") || !strings.Contains(rows[1], "late-2") {
				t.Errorf("%s: got %q, want the two late records", query, rows)
			}
		}
		for _, path := range []string{"/topics", "/topics/late"} {
			_, text := b.get(path)
			if !strings.Contains(text, "Records (at most)") || !strings.Contains(text, "Local size per replica") {
				t.Errorf("%s does not say what its figures count: %s", path, text)
			}
		}
		teller(t, b, "/topics/late/configs")(", was ", "do", "set", "key", "retention.ms", "value", "2w")
		b.wantRows("/topics/late/configs?q=retention.ms", "retention.ms|1209600000 (14d 0h)|")
		_, text := b.post("/topics/late/configs", "do", "set", "key", "retention.ms", "value", "soon")
		if !strings.Contains(html.UnescapeString(text), `"soon" is not a time`) {
			t.Errorf("got %s, want the accepted forms", text)
		}
	})
}
