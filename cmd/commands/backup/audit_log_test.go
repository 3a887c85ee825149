package backup

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

func TestTheAuditLogCanBeReadAfterARestore(t *testing.T) {
	for name, isTiered := range map[string]bool{"local": false, "tiered": true} {
		t.Run(name, func(t *testing.T) { testAuditLog(t, isTiered) })
	}
}

func testAuditLog(t *testing.T, isTiered bool) {
	virtual(t, func(t *testing.T) {
		audits := func(s *config.Config) { s.Audit.Topic = true }
		c := start(t, t.TempDir(), 1, audits)
		c.create("marker", 1)
		time.Sleep(2 * time.Second)
		if isTiered {
			c.set(image.AuditTopic, "remote.storage.enable", "true")
			time.Sleep(5 * time.Second)
		}
		c.delete("marker")
		time.Sleep(time.Second)
		written := c.backup()
		if !written.Cut {
			t.Errorf("got %+v, want a consistent backup", written)
		}
		result[jobs.Report](c, &Backup{Action: "verify"})
		c.Kill()

		c = start(t, c.bucket, 1, audits)
		c.create("own", 1)
		c.delete("own")
		time.Sleep(2 * time.Second)
		former := image.AuditTopic + written.Time.Format("-20060102-150405")
		says(t, notes(c.restore()), former)
		c.restoreTopic(Restore{As: "copy", Backup: written.Name}, image.AuditTopic)
		for _, topic := range []string{former, "copy"} {
			says(t, c.eventsIn(topic), "CreateTopics", "DeleteTopics", "marker")
		}
		says(t, c.eventsIn(image.AuditTopic), "own")
		c.backup()
		result[jobs.Report](c, &Backup{Action: "verify"})
	})
}

func (c *cluster) eventsIn(topic string) string {
	ctx, cancel := context.WithTimeout(c.ctx, 5*time.Second)
	defer cancel()
	var events strings.Builder
	for client := c.Client(c.t, kgo.ConsumeTopics(topic)); ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { events.Write(r.Value) })
	}
	return events.String()
}
