package backup

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/chroniktest"
)

// transaction is an open transaction of a producer of its own.
type transaction struct {
	*cluster
	id     string
	writer *kgo.Client
}

// begin writes a record with the transactional id as its key and value to partition 0 of each topic.
func (c *cluster) begin(id string, topics ...string) transaction {
	c.t.Helper()
	writer := c.Client(c.t, kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	c.must(writer.BeginTransaction())
	for _, topic := range topics {
		c.must(writer.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Key: []byte(id), Value: []byte(id)}).FirstErr())
	}
	return transaction{c, id, writer}
}

// consumed adds the offset of a group in partition 0 of a topic.
func (tx transaction) consumed(group, topic string, offset int64) transaction {
	tx.t.Helper()
	id, epoch, err := tx.writer.ProducerID(tx.ctx)
	tx.must(err)
	_, err = (&kmsg.AddOffsetsToTxnRequest{
		TransactionalID: tx.id, ProducerID: id, ProducerEpoch: epoch, Group: group,
	}).RequestWith(tx.ctx, tx.writer)
	tx.must(err)
	described, err := tx.admin.ListTopics(tx.ctx, topic)
	tx.must(err)
	response, err := (&kmsg.TxnOffsetCommitRequest{
		TransactionalID: tx.id, ProducerID: id, ProducerEpoch: epoch, Group: group, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, TopicID: described[topic].ID,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{
				{Offset: offset, LeaderEpoch: -1, Metadata: new("of " + group)},
			}}},
	}).RequestWith(tx.ctx, tx.writer)
	tx.must(err)
	tx.must(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
	return tx
}

func (tx transaction) end() {
	tx.t.Helper()
	tx.must(tx.writer.EndTransaction(tx.ctx, kgo.TryCommit))
}

// holds checks all committed values of partition 0 of a topic.
func (c *cluster) holds(topic string, want ...string) {
	c.t.Helper()
	c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Key: []byte("end")}).FirstErr())
	reader := c.Client(c.t, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer reader.Close()
	var got []string
	for !slices.Contains(got, "") {
		fetches := reader.PollFetches(c.ctx)
		c.must(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if got = got[:len(got)-1]; !slices.Equal(got, want) {
		c.t.Errorf("%s: got %q, want %q", topic, got, want)
	}
}

func newerOf(report *jobs.Report, name string) string {
	topic := report.Topics[slices.IndexFunc(report.Topics, func(t *jobs.Topic) bool { return t.Name == name })]
	return fmt.Sprint(topic.NewerRecords, " ", topic.NewerRestored)
}

func TestAnOpenTransactionHoldsBackNoOther(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(strconv.Itoa(nodes), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				old := start(t, t.TempDir(), nodes)
				for _, topic := range []string{"orders", "debits", "credits"} {
					old.create(topic, 1)
				}
				old.write("orders", 0, 0, 10)
				slow := old.begin("slow", "credits").consumed("slow", "orders", 3)
				old.begin("transfer", "debits", "credits").consumed("billing", "orders", 10).end()
				first := old.backup()
				if !first.Cut || !slices.Equal(first.Unstable, []string{"credits-0"}) {
					t.Errorf("got %+v, want a cut with an open transaction in credits-0", first.Summary)
				}
				if again := old.backup(); again.UploadedBytes != 0 {
					t.Errorf("got %d bytes uploaded, want none while nothing has changed", again.UploadedBytes)
				}
				slow.end()
				old.backup()
				old.restoreTopic(Restore{As: "later"}, "credits")
				old.holds("later", "slow", "transfer")
				old.Kill()

				next := start(t, old.bucket, 1)
				result[jobs.Report](next, &Restore{From: old.bucket, Backup: first.Name, Consistent: true, Yes: true})
				next.holds("debits", "transfer")
				next.holds("credits", "transfer")
				next.isAt("billing", "orders", 0, 10)
				if offsets, _ := next.admin.FetchOffsets(next.ctx, "slow"); len(offsets) > 0 {
					t.Errorf("got %+v, want no offset of the open transaction", offsets)
				}
			})
		})
	}
}

// newerThanTheBackup returns the bucket of a lost cluster. Its last backup has one transfer, and the tiered
// topics credits and clicks have uploaded two more transfers and three plain records.
func newerThanTheBackup(t *testing.T) string {
	old := start(t, t.TempDir(), 1)
	old.create("debits", 1, compacted)
	old.create("credits", 1, tiered)
	old.create("clicks", 1, tiered)
	old.upload("clicks", 0, 0, 1)
	open := old.begin("open", "debits", "credits")
	old.begin("before", "debits", "credits").end()
	old.backup()
	open.end()
	old.begin("after", "debits", "credits").end()
	old.upload("clicks", 0, 1, 4)
	time.Sleep(5 * time.Second)
	old.Kill()
	return old.bucket
}

func TestTieredRecordsFromAfterTheCutAreCountedAndTheOperatorChooses(t *testing.T) {
	for name, want := range map[string]struct {
		command         Restore
		newer           string
		credits, clicks []string
	}{
		"default":    {Restore{}, "2 false, 3 true", []string{"before"}, []string{"0", "1", "2", "3"}},
		"consistent": {Restore{Consistent: true}, "2 false, 3 false", []string{"before"}, []string{"0"}},
		"newest":     {Restore{Newest: true}, "0 true, 0 true", []string{"open", "before", "after"}, []string{"0", "1", "2", "3"}},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				next := start(t, newerThanTheBackup(t), 1)
				segments := next.files("/topics/")
				want.command.From, want.command.Yes = next.bucket, true
				report := result[jobs.Report](next, &want.command)
				if got := newerOf(report, "credits") + ", " + newerOf(report, "clicks"); got != want.newer {
					t.Errorf("got the newer records %s, want %s", got, want.newer)
				}
				next.holds("debits", "before")
				next.holds("credits", want.credits...)
				next.holds("clicks", want.clicks...)
				time.Sleep(2 * time.Minute)
				if now := next.files("/topics/"); slices.ContainsFunc(segments, func(s string) bool { return !slices.Contains(now, s) }) {
					t.Errorf("got %q, want all of %q", now, segments)
				}
				next.restoreTopic(Restore{As: "copy", Backup: report.Backup.Name, Newest: true}, "credits")
				next.holds("copy", "open", "before", "after")
			})
		})
	}
}

func TestThePlanSaysWhatIsLeftOutAndAnInterruptedRestoreKeepsItsChoice(t *testing.T) {
	virtual(t, func(t *testing.T) {
		next := start(t, newerThanTheBackup(t), 1)
		text, err := next.run(&Restore{From: next.bucket, DryRun: true}, false, nil)
		next.must(err)
		says(t, text, "they are restored: 3 of clicks", "for a consistent state: 2 of credits", "are left out: 2")
		next.fails(&Restore{From: next.bucket, Backup: "none", Consistent: true}, "is one cut")
		next.fails(&Restore{From: next.bucket, Consistent: true, Newest: true}, "neither")

		chunk := next.files("/records/debits-")[0]
		next.flip(chunk)
		next.fails(&Restore{From: next.bucket, Consistent: true, Yes: true}, "is not complete")
		next.flip(chunk)
		next.fails(&Restore{From: next.bucket, Newest: true, Yes: true}, "another choice")
		next.restore()
		next.holds("clicks", "0")
	})
}

func TestABackupHasTheEndOfATieredTopicThatIsNotUploadedYet(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.Lag = config.Unlimited })
		old.create("debits", 1, compacted)
		old.create("credits", 1, tiered)
		old.create("opted-out", 1, tiered, "remote.backup.enable=false")
		old.begin("transfer", "debits", "credits", "opted-out").end()
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		has(t, next.restore(), "opted-out", 0, "0 to 0 without 0-1")
		next.holds("debits", "transfer")
		next.holds("credits", "transfer")
	})
}

func TestSchemasFromAfterTheBackupComeBackWithTheTieredRecords(t *testing.T) {
	for _, inBackup := range []int64{0, 1, 2} {
		t.Run(fmt.Sprint(inBackup), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				old := start(t, t.TempDir(), 3)
				old.create("clicks", 1, tiered)
				if inBackup > 0 {
					old.create("_schemas", 1, compacted)
					old.write("_schemas", 0, 0, inBackup)
				}
				if old.backup(); inBackup == 0 {
					old.create("_schemas", 1, compacted)
				}
				for end := range int64(2) {
					old.write("_schemas", 0, inBackup+end, inBackup+end+1)
					old.upload("clicks", 0, end, end+1)
				}
				old.Kill()

				next := start(t, old.bucket, 1)
				first := next.files("/schemas/")[0]
				next.must(os.Rename(first, first+".moved"))
				next.fails(&Restore{From: old.bucket, Yes: true}, "schemas from after the backup are missing")
				next.must(os.Rename(first+".moved", first))
				if inBackup == 1 {
					text, err := next.run(&Restore{From: old.bucket, Consistent: true, Yes: true}, false, nil)
					next.must(err)
					says(t, text, "Changes of _schemas from after the backup are left out")
					next.restoreTopic(Restore{As: "newest", Backup: "1-1", Newest: true}, "_schemas")
					next.reads("newest", 0, 0, inBackup+2)
					return
				}
				next.restore()
				next.reads("_schemas", 0, 0, inBackup+2)
			})
		})
	}
}

// lonely creates a topic with one replica, has commands ask another node, and returns the node of the replica.
func (c *cluster) lonely() int32 {
	c.t.Helper()
	_, err := c.admin.CreateTopic(c.ctx, 1, 1, nil, "lonely")
	c.must(err)
	described, err := c.admin.ListTopics(c.ctx, "lonely")
	c.must(err)
	node := described["lonely"].Partitions[0].Replicas[0]
	c.asked = node%3 + 1
	return node
}

func TestACutWaitsForNoMarkerOfAPartitionThatIsDown(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, onlyCompacted)
		c.create("state", 1, compacted)
		down := c.lonely()
		stuck := c.begin("stuck", "state", "lonely")
		c.Kill(down)
		time.Sleep(15 * time.Second)
		stuck.end()
		if written := c.backup(); !written.Cut {
			t.Errorf("got %+v, want a cut although a marker waits for a topic that is not covered", written.Summary)
		}
		c.restoreTopic(Restore{As: "copy"}, "state")
		c.holds("copy", "stuck")
	})
}

// The backup waits two seconds for the offsets of the lonely topic, between its cut and its uploads.
func TestRecordsThatAreDeletedAfterTheCutAreInTheBackup(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, onlyCompacted)
		c.create("repartition", 1, "remote.backup.enable=true")
		c.write("repartition", 0, 0, 10)
		c.commit("streams", "repartition", 0, 4)
		c.Kill(c.lonely())
		time.Sleep(15 * time.Second)
		time.AfterFunc(time.Second, func() {
			c.commit("streams", "repartition", 0, 8)
			c.trim("repartition", 8)
		})
		c.backup()
		c.delete("repartition")
		c.restoreTopic(Restore{}, "repartition")
		c.isAt("streams", "repartition", 0, 4)
		c.reads("repartition", 0, 0, 10)
	})
}

func TestALostSegmentInsideTheCutIsRefused(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("credits", 1, tiered)
		old.upload("credits", 0, 0, 10)
		old.upload("credits", 0, 10, 20)
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		next.hide(append(next.segment(10, ".log"), next.segment(10, ".index")...))
		next.fails(&Restore{From: old.bucket, Yes: true}, "offsets 10-19")
		report := result[jobs.Report](next, &Restore{From: old.bucket, AllowMissing: true, Yes: true})
		has(t, report, "credits", 0, "0 to 10 without 10-19")
	})
}

func TestABackupWithoutACutFailsAndItsRestoreIsRefused(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, func(s *config.Config) { s.Limits.HangTime = time.Hour })
		old.create("state", 1, compacted)
		old.begin("first", "state").end()
		good := old.backup()
		old.begin("second", "state").end()
		hang := old.Hang(chroniktest.TransactionCoordinator("second"))
		old.fails(&Backup{}, "transactions may be in it only in part")
		text, err := old.run(&Backup{List: true}, false, nil)
		old.must(err)
		says(t, text, "inconsistent")
		hang.End()
		old.Kill()

		next := start(t, old.bucket, 1)
		next.fails(&Restore{From: old.bucket, Yes: true}, "only in part")
		result[jobs.Report](next, &Restore{From: old.bucket, Backup: good.Name, Yes: true})
		next.holds("state", "first")
	})
}
