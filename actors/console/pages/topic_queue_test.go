package pages_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestThePageOfAQueueCountsItsJobs(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("jobs", 1)
		_, err := kadm.NewClient(c.newClient()).AlterTopicConfigs(c.ctx, []kadm.AlterConfig{
			{Name: "queue.groups", Value: new("<b>workers")}, {Name: "queue.ordered", Value: new("true")},
		}, "jobs")
		c.must(err)
		for _, key := range []string{"a", "a", "a", "b"} {
			c.produce(&kgo.Record{Topic: "jobs", Key: []byte(key)})
		}
		time.Sleep(5 * time.Second)
		_, text := c.browse(2).get("/topics/jobs")
		for _, want := range []string{"&lt;b&gt;workers</bdi>, ordered by key", "Ready</dt><dd>2<", "Waiting</dt><dd>2<"} {
			if !strings.Contains(text, want) {
				t.Errorf("want %q, got %s", want, text)
			}
		}
	})
}
