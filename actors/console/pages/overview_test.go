package pages_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var tagsAndSpaces = regexp.MustCompile(`(<[^>]*>|\s)+`)

// displays fails the test unless the text of a page, without its tags, contains all phrases. It returns that text.
func (b *browser) displays(path string, phrases ...string) string {
	b.t.Helper()
	_, page := b.get(path)
	text := tagsAndSpaces.ReplaceAllString(page, " ")
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			b.t.Errorf("%s lacks %q: %s", path, phrase, text)
		}
	}
	return text
}

func TestTheOverviewRanksGroupsTopicsAndPartitions(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("payments")
		c.create("audit.events", 1)
		c.create("images", 4)
		c.client = c.newClient(kgo.ProducerBatchCompression(kgo.NoCompression()),
			kgo.RecordPartitioner(kgo.ManualPartitioner()))
		c.commit("stopped", "payments", 10)
		for i := range int64(20) {
			c.produce(&kgo.Record{Topic: "images", Partition: 2, Value: make([]byte, 8<<10)},
				&kgo.Record{Topic: "audit.events"}, &kgo.Record{Topic: "audit.events"})
			c.commit("slow", "audit.events", i)
			c.commit("fast", "payments", 20+2*i)
			time.Sleep(time.Second)
		}
		time.Sleep(3 * time.Second)
		c.browse(2).displays("/", "The cluster is healthy 3 nodes, 3 topics, 8 partitions", "Leader changes 0 ",
			"Consumer lag 817 in 3 groups", "stopped 470 not consuming fast 326 catching up", "slow 21 falling behind",
			"Bytes out/s images ", "images-2 100 % of bytes in 4.0×", "Topics were created (topics audit.events, images")
	})
}

func TestAStoppedNodeIsOneAlarmAndDelaysNoPage(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		c.kill(3)
		time.Sleep(40 * time.Second)
		b, begun := c.browse(1), time.Now()
		b.displays("/", "1 problem needs attention", "6 partitions are under-replicated", "Node 3 down", "Clients ≥")
		b.displays("/nodes", "Node 3 down")
		b.displays("/nodes/3", "State down", "Not in the ISR of orders-0")
		b.displays("/nodes/3/config", "Node 3 does not answer")
		b.displays("/clients", "Node 3 does not answer")
		b.displays("/charts", "lack node 3")
		if waited := time.Since(begun); waited > 300*time.Millisecond {
			t.Errorf("the pages waited for %v of virtual time", waited)
		}
	})
}

func TestClusterPagesShowOnlyWhatACLsAllow(t *testing.T) {
	withPublicStatus(t, func(t *testing.T, c *cluster) {
		c.fill("orders", "payments")
		c.commit("billing", "orders", 1)
		time.Sleep(6 * time.Second)
		b := c.looker(1, "dora")
		text := b.displays("/", "1 topic, 3 partitions", "Clients –", "Records in/s –", "Disk full in –")
		if strings.Contains(text, "orders") || strings.Contains(text, "billing") {
			t.Errorf("the overview names what the user may not describe: %s", text)
		}
		for _, path := range []string{"/clients", "/clients/connections", "/nodes/1/config", "/nodes/2/config"} {
			if status, _ := b.get(path); status != http.StatusForbidden {
				t.Errorf("%s: got %d, want 403", path, status)
			}
		}
	})
}
