package backup

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	clustercommands "github.com/chronik-go/chronik/internal/adminclient/cluster"
)

func TestExpiredRecordsThatAreRestoredStayUntilAcknowledged(t *testing.T) {
	for name, restore := range map[string]func(*cluster) *cluster{
		"topic": func(c *cluster) *cluster {
			c.restoreTopic(Restore{Backup: "1-1"}, "orders")
			return c
		},
		"cluster": func(old *cluster) *cluster {
			old.Kill(1)
			time.Sleep(time.Second)
			c := start(old.t, old.bucket, 1)
			result[struct{}](c, &Restore{From: c.bucket, Backup: "1-1", Yes: true})
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := start(t, t.TempDir(), 1)
				c.create("orders", 1, "retention.ms=5000", "remote.backup.enable=true")
				c.write("orders", 0, 0, 10)
				time.Sleep(4 * time.Second)
				c.write("orders", 0, 10, 12) // The chunk also has records that are still within retention.ms.
				c.backup()
				c.delete("orders")
				time.Sleep(2 * time.Second)
				c = restore(c)
				c.create("other", 1, "retention.ms=1")
				c.write("other", 0, 0, 3)
				time.Sleep(10 * time.Second)
				c.reads("orders", 0, 0, 12)
				c.startsAt("other", 3)
				says(t, c.problemsAt(1), "retention is suspended in orders")
				c.acknowledge()
				time.Sleep(time.Second)
				c.startsAt("orders", 10)
			})
		})
	}
}

func TestExpiredRecordsStayIfTheirPartitionBeginsWithSkippedOffsets(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered, "retention.ms=5000")
		old.backup()
		old.delete("orders")
		old.restoreTopic(Restore{}, "orders")
		time.Sleep(3 * time.Second) // The skipped offsets become a segment of their own.
		old.client = old.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		old.upload("orders", 0, gap, gap+10)
		old.backup()
		old.Kill()
		time.Sleep(10 * time.Second)

		next := start(t, old.bucket, 1)
		next.restore()
		time.Sleep(10 * time.Second)
		says(t, next.problemsAt(1), "retention is suspended in orders")
		next.reads("orders", 0, gap, gap+10)
	})
}

func (c *cluster) startsAt(topic string, want int64) {
	c.t.Helper()
	starts, err := c.admin.ListStartOffsets(c.ctx, topic)
	if got := starts[topic][0].Offset; err != nil || got < want {
		c.t.Errorf("%s starts at %d (%v), want %d", topic, got, err, want)
	}
}

// acknowledge acknowledges the reports of loss, if there are any.
func (c *cluster) acknowledge() {
	c.t.Helper()
	if status := c.statusAt(c.asked); len(status.Losses) > 0 {
		_, err := clustercommands.Send(c.ctx, c.node(), admin.Acknowledge{Through: status.LastLoss()})
		c.must(err)
	}
}
