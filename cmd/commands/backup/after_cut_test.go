package backup

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/backoff"
)

func notes(report *jobs.Report) string { return strings.Join(report.Notes, "\n") }

func TestATopicThatWasRestoredToACutGetsPartitionsAfterItsBackupIsRemoved(t *testing.T) {
	virtual(t, func(t *testing.T) {
		next := start(t, newerThanTheBackup(t), 1)
		next.restore()
		next.backup()
		result[jobs.Orphans](next, &Backup{Action: "orphans", Remove: true, Yes: true})
		next.Kill(1)
		next.Restart(1)
		next.holds("credits", "before")
		_, err := next.admin.CreatePartitions(next.ctx, 1, "credits")
		next.must(err)
		next.client = next.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		next.write("credits", 1, 0, 1)
	})
}

func TestLeftOutRecordsCanBeCopiedAfterTheTopicHasGoneOn(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("opted-out", 1, tiered, "remote.backup.enable=false")
		name := old.backup().Name
		old.create("late", 1, tiered)
		old.begin("transfer", "late", "opted-out").end()
		time.Sleep(5 * time.Second)
		old.Kill()

		next := start(t, old.bucket, 1)
		says(t, notes(next.restore()), "1 of late, 1 of opted-out")
		for _, topic := range []string{"opted-out", "late"} {
			next.upload(topic, 0, gap+2, gap+3)
			next.restoreTopic(Restore{As: "copy-of-" + topic, Backup: name, Newest: true}, topic)
			next.holds("copy-of-"+topic, "transfer")
		}
		next.create("new", 1, tiered)
		next.upload("new", 0, 0, 1)
		next.fails(&Restore{Topics: []string{"new"}, As: "copy", Backup: name, Newest: true}, "no topic")
	})
}

func TestSegmentsOfALaterClusterAreNotLeftOutInSilence(t *testing.T) {
	virtual(t, func(t *testing.T) {
		first := start(t, t.TempDir(), 1)
		first.create("clicks", 1, tiered)
		first.upload("clicks", 0, 0, 2)
		name := first.backup().Name
		first.Kill()
		second := start(t, first.bucket, 1)
		second.restore()
		second.upload("clicks", 0, gap+2, gap+7)
		second.Kill()

		third := start(t, first.bucket, 1)
		report := result[jobs.Report](third, &Restore{From: third.bucket, Backup: name, Yes: true})
		has(t, report, "clicks", 0, "0 to 2")
		says(t, notes(report), fmt.Sprint(gap+5, " of clicks"), "--backup none")
	})
}

func TestARestoreSaysWhenItsTopicsAreNotOneCut(t *testing.T) {
	t.Run("two backups", func(t *testing.T) {
		virtual(t, func(t *testing.T) {
			c := start(t, t.TempDir(), 1)
			for _, topic := range []string{"debits", "credits"} {
				c.create(topic, 1)
				c.backup()
				c.delete(topic)
			}
			says(t, notes(c.restoreTopic(Restore{}, "debits", "credits")), "different backups")
		})
	})
	t.Run("begun with --newest", func(t *testing.T) {
		virtual(t, func(t *testing.T) {
			next := start(t, newerThanTheBackup(t), 1)
			chunk := next.files("/records/debits-")[0]
			next.flip(chunk)
			next.fails(&Restore{From: next.bucket, Newest: true, Yes: true}, "is not complete")
			next.flip(chunk)
			says(t, notes(next.restore()), "may come back in part")
		})
	})
}

func TestADeletedRegistryTopicStaysDeleted(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("clicks", 1, tiered)
		c.create("_schemas", 1, compacted)
		c.write("_schemas", 0, 0, 1)
		c.upload("clicks", 0, 0, 1)
		c.delete("_schemas")
		c.backup()
		if report := result[jobs.Report](c, &Backup{Action: "verify"}); len(report.Topics) != 1 {
			t.Errorf("got %d topics in a restore, want only clicks", len(report.Topics))
		}
		if left := c.files("/schemas/"); len(left) > 0 {
			t.Errorf("got %q, want no schemas in the bucket", left)
		}
	})
}

func TestSchemasOfARegistryTopicThatWasCreatedAgainAreNotLeftOutInSilence(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("clicks", 1, tiered)
		old.create("_schemas", 1, compacted)
		old.backup()
		old.delete("_schemas")
		old.create("_schemas", 1, compacted)
		old.write("_schemas", 0, 0, 1)
		old.upload("clicks", 0, 0, 1)
		old.Kill()
		says(t, notes(start(t, old.bucket, 1).restore()), "may lack theirs")
	})
}

// churn creates a topic each second and writes a record to it, until the result is called.
func (c *cluster) churn(prefix string, inTransactions bool) (stop func()) {
	ctx, cancel := context.WithCancel(c.ctx)
	writer, stopped := c.client, make(chan struct{})
	if inTransactions {
		writer = c.Client(c.t, kgo.TransactionalID(prefix))
	}
	go func() {
		defer close(stopped)
		for i := 0; backoff.Sleep(ctx, time.Second) == nil; i++ { // Only stop makes these requests fail.
			name := fmt.Sprint(prefix, "-", i)
			_, _ = c.admin.CreateTopic(ctx, 1, 1, nil, name)
			if inTransactions {
				_ = writer.BeginTransaction()
			}
			if writer.ProduceSync(ctx, &kgo.Record{Topic: name}); inTransactions {
				_ = writer.EndTransaction(ctx, kgo.TryCommit)
			}
		}
	}()
	return func() { cancel(); <-stopped }
}

// Each attempt at the cut waits two seconds for the lonely topic, and new topics get records meanwhile.
func TestANewTopicFailsTheCutOnlyIfItHasATransaction(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("state", 1)
		c.begin("transfer", "state").end()
		down := c.lonely()
		c.set("lonely", "remote.backup.enable", "false")
		c.set("lonely", "remote.storage.enable", "true")
		c.Kill(down)
		time.Sleep(15 * time.Second)
		defer c.churn("plain", false)()
		c.backup()
		says(t, notes(c.restoreTopic(Restore{As: "copy", DryRun: true}, "lonely")), "had no leader", "lonely-0")

		defer c.churn("transactional", true)()
		time.Sleep(5 * time.Second)
		c.fails(&Backup{}, "was created while the cut was taken")
	})
}
