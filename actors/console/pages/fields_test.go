package pages_test

import (
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestFieldsAcceptWhatTheConsolePrints(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		var records []*kgo.Record
		last := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // Virtual time begins here.
		for i := range 1200 {
			records = append(records, &kgo.Record{Topic: "orders", Timestamp: last.Add(time.Duration(i-1199) * time.Second)})
		}
		c.produce(records...)
		c.commitFirstPartition("billing", "orders", 1200)
		b := c.browse(1)
		for _, from := range []string{
			"1 199", " 1\u202f199 ", "2000-01-01 00:00:00 UTC", "2000-01-01 01:00:00", fmt.Sprint("@", last.UnixMilli()),
		} {
			rows := b.tableRows("/topics/orders/records?zone=60&from=" + url.QueryEscape(from))
			if len(rows) != 1 || !strings.Contains(rows[0], "2000-01-01 00:00:00 UTC|0|1 199|") {
				t.Errorf("begin with %q: got %.80q, want the last record", from, rows)
			}
		}
		for query, want := range map[string]string{
			"from=1+201": "past the end offset, 1 200", "from=soon": `Begin with: "soon"`,
			"partition=1": `Partition: "1" is not`, "from=1h&zone=x": `time zone "x"`,
		} {
			_, text := b.get("/records?topic=orders&" + query)
			if !strings.Contains(html.UnescapeString(text), want) || strings.Contains(text, "No records found") {
				t.Errorf("%s: got %s, want only %q", query, text, want)
			}
		}

		group := teller(t, b, "/groups/billing")
		group(">At most 100 records will be read again", "do", "move", "to", "offset", "offset", "1 100")
		group(">At most 1 100 records will be read", "do", "move", "to", "records", "records", "-1 100", "topics", "orders 0")
		group(">At most 1 record will be read again", "do", "move", "to", "time", "time", "2000-01-01 01:00:00", "zone", "60")
		teller(t, b, "/access/quotas")("write 1.5 MiB/s", "do", "set", "user", "zoe", "write", "1.5 MiB/s", "cpu", "5 %")
		teller(t, b, "/topics/orders/records")("1 record is older than", "do", "lines", "lines",
			`{"value":"x","time":"1999-01-01 00:00:00 UTC"}`)

		configs := teller(t, b, "/topics/orders/configs")
		configs("Add 1 999 partitions", "do", "partitions", "partitions", "2 000")
		for _, test := range []struct{ key, typed, row string }{
			{"retention.ms", "259200000 (3d 0h)", "259200000 (3d 0h)|604800000 (7d 0h)|"},
			{"retention.ms", "1d 12h", "129600000 "},
			{"retention.ms", "-1 (unlimited)", "-1 "},
			{"retention.bytes", "1.5 GiB", "1610612736 "},
			{"retention.bytes", "1 048 576", "1048576 "},
		} {
			configs(", was ", "do", "set", "key", test.key, "value", test.typed)
			b.wantRows("/topics/orders/configs?q="+test.key, test.key+"|"+test.row)
		}
	})
}
