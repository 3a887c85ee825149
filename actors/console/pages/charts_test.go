package pages_test

import (
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// chartLines returns the times and the lines, by "TITLE/LABEL", of the charts on a page.
func (b *browser) chartLines(page string) (times []int64, lines map[string][]*float64) {
	b.t.Helper()
	_, text := b.get(page)
	status, text := b.get(between(text, `data-src="`, `"`))
	var set struct {
		Times  []int64
		Charts []struct {
			Title string
			Lines []struct {
				Label  string
				Values []*float64
			}
		}
	}
	if err := json.Unmarshal([]byte(text), &set); err != nil || status != http.StatusOK {
		b.t.Fatalf("the charts of %s: got %d %s, %v", page, status, text, err)
	}
	lines = map[string][]*float64{}
	for _, chart := range set.Charts {
		for _, line := range chart.Lines {
			lines[chart.Title+"/"+line.Label] = line.Values
		}
	}
	return set.Times, lines
}

func TestChartsShowWhatHappenedBeforeAPageWasOpened(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		time.Sleep(6 * time.Second)
		c.fill("payments")
		c.commit(stage.Hostile, "payments", 10)
		time.Sleep(12 * time.Second)
		b := c.browse(1)
		for page, line := range map[string]string{
			"/": "Consumer lag/Offsets, all groups", "/topics/payments": "Consumer lag/Offsets, all groups",
			"/groups/" + url.PathEscape(stage.Hostile): "Lag/Offsets",
		} {
			times, lines := b.chartLines(page)
			if got := lines[line][len(times)-1]; got == nil || *got != 470 {
				t.Errorf("%s: the last lag is not 470", page)
			}
		}
		var records float64
		for _, node := range []string{"1", "2", "3"} {
			times, lines := b.chartLines("/nodes/" + node)
			for i, rate := range lines["Records/In"][1:] {
				records += *rate * float64(times[i+1]-times[i])
			}
			if got := lines["Produce latency/Mean"][len(times)-1]; got != nil {
				t.Errorf("node %s: got a latency of %v without requests, want a gap", node, *got)
			}
		}
		if math.Round(records) != 500 {
			t.Errorf("the charts of the nodes add up to %v records, want 500", records)
		}
	})
}

func TestChartsRefuseBadQueriesAndFollowACLs(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("payments", 1)
		c.create("orders", 1)
		operator, reader := c.browse(1).as(stage.Admin, stage.Password), c.looker(1, "dora")
		for _, test := range []struct {
			who    *browser
			query  string
			status int
			want   string
		}{
			{operator, "range=+24H", 200, "Throughput"},
			{operator, "range=25h", 400, "from 1m to 24h"},
			{operator, "range=soon", 400, "from 1m to 24h"},
			{operator, "node=one", 400, "not the id of a node"},
			{operator, "node=1&topic=orders", 400, "only one of"},
			{operator, "node=9", 404, "no such"},
			{operator, "topic=none", 404, "no such"},
			{reader, "topic=payments", 200, "Throughput"},
			{reader, "topic=orders", 403, "ACLs"},
			{reader, "group=billing", 403, "ACLs"},
			{reader, "node=2", 403, "ACLs"},
			{reader, "", 403, "ACLs"},
		} {
			status, text := test.who.get("/charts?" + test.query)
			if status != test.status || !strings.Contains(text, test.want) || !json.Valid([]byte(text)) {
				t.Errorf("%s: got %d %s, want %d and %q in JSON", test.query, status, text, test.status, test.want)
			}
		}
	})
}
