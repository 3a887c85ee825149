package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/records"
)

func TestAConsumerWithAStoredOffsetMissesNoNewRecord(t *testing.T) {
	kinds := map[string][]string{
		"plain": nil, "compacted": {"cleanup.policy=compact"}, "tiered": {tiered}, "excluded": {optedOut},
		"only-tiered": {tiered, optedOut},
	}
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.Lag = time.Hour })
		for topic, configs := range kinds {
			old.create(topic, 1, configs...)
			old.write(topic, 0, 0, 10)
		}
		old.backup()
		for topic := range kinds {
			old.write(topic, 0, 10, 20)
		}
		old.Kill()

		next := start(t, old.bucket, 1)
		for _, topic := range result[jobs.Report](next, &Restore{From: old.bucket, Yes: true}).Topics {
			if got := topic.Partitions[0].Next; got != gap+10 {
				t.Errorf("%s: the report has %d as the next offset", topic.Name, got)
			}
		}
		for topic := range kinds {
			next.write(topic, 0, gap+10, gap+30)
			reader := next.Client(t, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
				kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(20)}}))
			fetches := reader.PollRecords(next.ctx, 1)
			if next.must(fetches.Err()); fetches.Records()[0].Offset != gap+10 {
				t.Errorf("%s: the consumer goes on at %d", topic, fetches.Records()[0].Offset)
			}
			reader.Close()
		}
	})
}

func TestASecondRestoreOfOneBackupSkipsTheOffsetsOfTheFirst(t *testing.T) {
	for _, whole := range []bool{false, true} {
		t.Run(fmt.Sprint("cluster=", whole), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				scheduled := func(s *config.Config) { s.Remote.BackupInterval = time.Hour }
				c := start(t, t.TempDir(), 1, scheduled)
				c.create("orders", 1)
				c.write("orders", 0, 0, 10)
				name, used := c.backup().Name, int64(10)
				for range 3 {
					command := &Restore{Backup: name, Yes: true}
					if whole {
						c.Kill()
						c, command.From = start(t, c.bucket, 1, scheduled), c.bucket
					} else {
						c.delete("orders")
						command.Topics = []string{"orders"}
					}
					next := result[jobs.Report](c, command).Topics[0].Partitions[0].Next
					if next < used+gap/2 {
						t.Fatalf("new records begin at %d, and the offsets up to %d are used", next, used)
					}
					time.Sleep(time.Second)
					c.client = c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
					used = next + 5
					c.write("orders", 0, next, used)
				}
			})
		})
	}
}

func TestASecondRestoreUntilALaterTimeTakesTheOriginalTopic(t *testing.T) {
	for _, policy := range []string{"delete", "compact"} {
		t.Run(policy, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := start(t, t.TempDir(), 1)
				c.create("orders", 1, "cleanup.policy="+policy)
				c.write("orders", 0, 0, 10)
				early := pauseAround()
				c.write("orders", 0, 10, 20)
				late := pauseAround()
				c.write("orders", 0, 20, 30)
				c.backup()
				c.delete("orders")
				has(t, c.restoreTopic(Restore{Until: early}, "orders"), "orders", 0, "0 to 10")
				c.backup()
				c.delete("orders")
				has(t, c.restoreTopic(Restore{Until: late}, "orders"), "orders", 0, "0 to 20")
			})
		})
	}
}

func TestTheLastRecordsAreFoundBeforeTheSkippedOffsets(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1)
		c.write("orders", 0, 0, 10)
		c.backup()
		c.delete("orders")
		c.restoreTopic(Restore{}, "orders")
		text, err := c.run(&records.Read{Topics: []string{"orders"}, Last: new(int64(2))}, false, nil)
		if c.must(err); !strings.HasPrefix(text, "8\n9\n") {
			t.Errorf("got %q, want the last two records", text)
		}
	})
}

func TestRecordsThatAreDeletedBeforeTheirUploadComeBackFromTheBackup(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered)
		old.upload("orders", 0, 0, 10)
		old.set("orders", "remote.log.copy.disable", "true")
		old.write("orders", 0, 10, 20)
		old.backup()
		old.trim("orders", 20)
		old.set("orders", "remote.log.copy.disable", "false")
		old.upload("orders", 0, 20, 30)
		result[jobs.Report](old, &Backup{Action: "verify"})
		old.Kill()

		next := start(t, old.bucket, 1)
		has(t, next.restore(), "orders", 0, "0 to 30")
		next.reads("orders", 0, 0, 30)
	})
}

func TestAPartitionThatALaterClusterHasAddedComesBackEmpty(t *testing.T) {
	virtual(t, func(t *testing.T) {
		second := start(t, lost(t).bucket, 1)
		name := second.restore().Backup.Name
		added, err := second.admin.CreatePartitions(second.ctx, 1, "orders")
		second.must(err, added.Error())
		time.Sleep(time.Second)
		second.client = second.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		second.upload("orders", 1, 0, 3)
		second.Kill()

		third := start(t, second.bucket, 1)
		report := result[jobs.Report](third, &Restore{From: third.bucket, Backup: name, Yes: true})
		has(t, report, "orders", 1, "0 to 0")
		says(t, notes(report), "3 of orders-1")
	})
}
