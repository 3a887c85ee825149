package pages_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// tableRows returns the body rows of a page's tables as text, with a bar after each cell.
func (b *browser) tableRows(path string) (rows []string) {
	b.t.Helper()
	status, text := b.get(path)
	if status != http.StatusOK {
		b.t.Fatalf("GET %s: got %d %s", path, status, text)
	}
	tags, cells := regexp.MustCompile(`<[^>]*>|\n`), strings.NewReplacer("</td>", "|", "</th>", "|")
	for _, row := range regexp.MustCompile(`(?s)<tr.*?</tr>`).FindAllString(text, -1) {
		if !strings.Contains(row, `scope="col"`) {
			rows = append(rows, html.UnescapeString(tags.ReplaceAllString(cells.Replace(row), "")))
		}
	}
	return rows
}

// wantRows checks how the first rows of a page begin.
func (b *browser) wantRows(path string, starts ...string) {
	b.t.Helper()
	rows := b.tableRows(path)
	for i, start := range starts {
		if i >= len(rows) || !strings.HasPrefix(rows[i], start) {
			b.t.Errorf("GET %s: got %q, want %q in row %d", path, rows, start, i)
		}
	}
}

func (c *cluster) commitFirstPartition(group, topic string, offset int64) {
	c.t.Helper()
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, offset, -1)
	c.must(c.admin.CommitAllOffsets(c.ctx, group, offsets))
}

func TestListsAreSortedAcrossTheirPages(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		for i := range 53 {
			_, err := c.admin.CreateTopic(c.ctx, 1, 1, nil, fmt.Sprint("t-", i))
			c.must(err)
		}
		records := []*kgo.Record{{Topic: "t-51"}}
		for i := range 1200 {
			records = append(records, &kgo.Record{Topic: "t-52", Timestamp: time.Unix(int64(1+i), 0)})
		}
		c.produce(records...)
		for i := range 53 {
			c.commitFirstPartition(fmt.Sprint("g-", i), "t-52", int64(1200-20*i))
		}
		c.commitFirstPartition("g-51", "t-51", 0)
		time.Sleep(15 * time.Second) // The nodes take samples in this virtual time.
		b := c.browse(2)
		b.wantRows("/topics?page=2", "t-50|", "t-51|", "t-52|")
		b.wantRows("/topics?sort=-records", "t-52|1|1|1 200|", "t-51|1|1|1|")
		b.wantRows("/topics?sort=-size", "t-52|", "t-51|")
		b.wantRows("/groups?sort=-lag", "g-52|classic|Empty|0|1|1 040|", "g-51|classic|Empty|0|2|1 021|")
		b.wantRows("/groups?sort=-lag&page=2", "g-2|", "g-1|", "g-0|")
		b.wantRows("/groups?sort=-lag&q=g-4", "g-49|")
		b.wantRows("/groups?sort=-time-lag", "g-52|", "g-51|")
		b.wantRows("/groups?sort=-topics", "g-51|")
		b.wantRows("/topics/t-52/groups?sort=-lag", "g-52|", "g-51|classic|Empty|0|1 020|")
		b.wantRows("/topics/t-51/groups", "g-51|classic|Empty|0|1|")
		_, text := b.get("/groups?sort=-lag&q=g")
		for _, want := range []string{
			`aria-sort="descending"><a id="sort-lag" href="?q=g&amp;sort=lag">Lag<`,
			`href="?page=2&amp;q=g&amp;sort=-lag">Next<`, `name="sort" value="-lag"`,
		} {
			if !strings.Contains(text, want) {
				t.Errorf("the page lacks %s", want)
			}
		}
	})
}

func TestAGroupShowsPartitionsWithoutACommit(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 2)
		c.client = c.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for _, partition := range []int32{0, 0, 1, 1, 1} {
			c.produce(&kgo.Record{Topic: "orders", Partition: partition})
		}
		c.commitFirstPartition("billing", "orders", 0)
		b := c.browse(1)
		b.wantRows("/groups/billing?sort=-lag", "orders|1|no commit|3|3|", "orders|0|0|2|2|")
		b.wantRows("/groups", "billing|classic|Empty|0|1|5|")
	})
}

func TestTheTabsOfATopicNeedNoRedirectAndObeyACLs(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders", "payments")
		c.commit("billing", "payments", 1)
		b := c.looker(1, "tom")
		b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		for path, tab := range map[string]string{
			"/topics/%s": "Overview", "/topics/%s/groups": "Consumer groups", "/topics/%s/configs": "Configuration",
			"/topics/%s/records": "Records", "/records?topic=%s": "Records", "/records/%s/0/0": "Records",
		} {
			status, text := b.get(fmt.Sprintf(path, "payments"))
			if status != http.StatusOK || !strings.Contains(text, `aria-current="page">`+tab+"<") ||
				!strings.Contains(text, `aria-current="page">Topics<`) {
				t.Errorf("GET %s: got %d %s, want the tab %s", path, status, text, tab)
			}
			if strings.Contains(text, "billing") || strings.Contains(text, "retention.ms") {
				t.Errorf("GET %s: got %s, want neither groups nor configs", path, text)
			}
			if status, _ := b.get(fmt.Sprintf(path, "orders")); status != http.StatusForbidden {
				t.Errorf("GET %s of a forbidden topic: got %d, want 403", path, status)
			}
		}
	})
}
