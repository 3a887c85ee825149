package backup

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

const compacted = "cleanup.policy=compact"

func onlyCompacted(s *config.Config) { s.Remote.BackupTopics = "compacted" }

func virtual(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	synctest.Test(t, test)
}

func (c *cluster) trim(topic string, start int64) {
	c.t.Helper()
	var cut kadm.Offsets
	cut.AddOffset(topic, 0, start, -1)
	deleted, err := c.admin.DeleteRecords(c.ctx, cut)
	c.must(err, deleted.Error())
}

func (c *cluster) delete(topic string) {
	c.t.Helper()
	_, err := c.admin.DeleteTopic(c.ctx, topic)
	c.must(err)
	c.client.PurgeTopicsFromClient(topic)
}

// flip changes one bit of a file; a second call repairs it.
func (c *cluster) flip(path string) {
	c.t.Helper()
	data, err := os.ReadFile(path)
	c.must(err)
	data[len(data)/2] ^= 1
	c.must(os.WriteFile(path, data, 0o600))
}

func (c *cluster) bucketHas(text string) bool {
	return slices.ContainsFunc(c.files("/records/"), func(path string) bool {
		data, err := encrypted.ReadFile(c.bucket, path)
		if err != nil { // The file is not the cluster's.
			data, err = os.ReadFile(path)
		}
		c.must(err)
		return bytes.Contains(data, []byte(text))
	})
}

// twoChunks returns a cluster with the topic state, whose offsets 0 to 20 were saved by two backups.
func twoChunks(t *testing.T) *cluster {
	c := start(t, t.TempDir(), 1)
	c.create("state", 1, compacted)
	c.write("state", 0, 0, 10)
	c.backup()
	c.write("state", 0, 10, 20)
	c.commit("billing", "state", 0, 15)
	c.backup()
	return c
}

func TestCompactedTopicsComeBackWithTheirOffsets(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 3, onlyCompacted)
		old.create("state", 3, "cleanup.policy=compact,delete")
		old.create("opted-out", 1, compacted, "remote.backup.enable=false")
		old.create("opted-in", 1, "remote.backup.enable= TRUE")
		old.create("plain", 1)
		for p := range int32(3) {
			old.write("state", p, 0, 10)
		}
		old.write("opted-in", 0, 0, 4)
		old.write("opted-out", 0, 0, 4)
		old.trim("state", 3)
		time.Sleep(time.Minute)
		text, err := old.run(&Backup{}, false, nil)
		old.must(err)
		says(t, text, "not covered", ": opted-out, plain\n", "the newest covered record is of 2000-01-01", "(1m")
		if again := old.backup(); again.UploadedBytes != 0 || again.RecordBytes == 0 {
			t.Errorf("got %+v, want the same records and no upload", again)
		}
		old.Kill()

		next := start(t, old.bucket, 3)
		report := next.restore()
		has(t, report, "state", 0, "3 to 10")
		has(t, report, "opted-out", 0, "0 to 0 without 0-3")
		next.Restart()
		next.reads("state", 0, 3, 10)
		next.reads("state", 1, 0, 10)
		next.write("state", 2, gap+10, gap+11)
		next.reads("opted-in", 0, 0, 4)
	})
}

func TestABackupCoversWhatTieredStorageHasNotUploaded(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered)
		old.create("trimmed", 1, tiered, "remote.log.copy.disable=true")
		old.create("plain", 1)
		old.upload("orders", 0, 0, 10)
		old.set("orders", "remote.log.copy.disable", "true")
		old.write("orders", 0, 10, 20)
		old.write("trimmed", 0, 0, 10)
		old.trim("trimmed", 4)
		old.write("plain", 0, 0, 5)
		if written := old.backup(); written.Covered != 3 || len(written.Uncovered) > 0 {
			t.Errorf("got %+v, want all topics covered", written)
		}
		old.Kill()

		next := start(t, old.bucket, 1)
		has(t, next.restore(), "orders", 0, "0 to 20")
		next.reads("orders", 0, 0, 20)
		next.reads("trimmed", 0, 4, 10)
		next.reads("plain", 0, 0, 5)
	})
}

func TestABackupLeavesOutOpenAndAbortedTransactions(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1)
		writer := c.Client(t, kgo.TransactionalID("writer"))
		begin := func(value string) {
			c.must(writer.BeginTransaction(), writer.ProduceSync(c.ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr())
		}
		begin("aborted")
		c.must(writer.EndTransaction(c.ctx, kgo.TryAbort))
		begin("2")
		c.must(writer.EndTransaction(c.ctx, kgo.TryCommit))
		c.backup()
		has(t, c.restoreTopic(Restore{As: "first"}, "orders"), "first", 0, "0 to 4")
		c.reads("first", 0, 2, 3)
		begin("open")
		c.backup()
		has(t, c.restoreTopic(Restore{As: "second"}, "orders"), "second", 0, "0 to 5")
		if c.bucketHas("aborted") || c.bucketHas("open") {
			t.Error("the bucket has records that were not committed")
		}
	})
}

// compactAway overwrites a key, and writes on until compaction has removed the record at offset 0.
func (c *cluster) compactAway(topic, key string, value []byte) {
	c.t.Helper()
	c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Key: []byte(key), Value: value}).FirstErr())
	c.until("the log is compacted", func() bool {
		time.Sleep(5 * time.Second)
		c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Key: []byte("other"), Value: []byte("x")}).FirstErr())
		reader := c.Client(c.t, kgo.ConsumeTopics(topic))
		defer reader.Close()
		fetches := reader.PollFetches(c.ctx)
		c.must(fetches.Err())
		return fetches.Records()[0].Offset > 0
	})
}

var eagerlyCompacted = []string{compacted, "segment.ms=100", "min.cleanable.dirty.ratio=0.01"}

func TestADeletedKeyLeavesTheBucketWithTheLastBackupThatHasIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("users", 1, eagerlyCompacted...)
		secret := &kgo.Record{Topic: "users", Key: []byte("ann"), Value: []byte("secret")}
		c.must(c.Client(t, kgo.ProducerBatchCompression(kgo.NoCompression())).ProduceSync(c.ctx, secret).FirstErr())
		c.backup()
		foreign := c.files("/records/")[0] + ".copy"
		c.must(os.WriteFile(foreign, []byte("the operator's"), 0o600))
		c.compactAway("users", "ann", nil)
		for range keptLast {
			if !c.bucketHas("secret") {
				t.Fatal("a chunk of a kept backup is gone")
			}
			c.backup()
		}
		if c.bucketHas("secret") || !c.bucketHas("the operator's") {
			t.Errorf("got %v, want the deleted value gone and the unknown file kept", c.files("/records/"))
		}
	})
}

func TestARestoreGoesOnWithoutAnObjectOnlyWhenItIsToldTo(t *testing.T) {
	for name, harm := range map[string]func(c *cluster, path string){
		"is missing":            func(c *cluster, path string) { c.must(os.Remove(path)) },
		"has 9 bytes instead":   func(c *cluster, path string) { c.must(encrypted.WriteFile(c.bucket, path, make([]byte, 9))) },
		"its checksum is wrong": (*cluster).flip,
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				old := twoChunks(t)
				if report := result[jobs.Report](old, &Backup{Action: "verify"}); report.ReadBytes != report.Backup.RecordBytes {
					t.Errorf("read %d bytes of %d", report.ReadBytes, report.Backup.RecordBytes)
				}
				harm(old, old.files("/records/")[0])
				objects := func() []string { return slices.Concat(old.files("/records/"), old.files("/backups/")) }
				files := objects()
				if old.fails(&Backup{Action: "verify"}, name); !slices.Equal(files, objects()) {
					t.Error("the verification has changed the backups")
				}
				old.Kill()

				next := start(t, old.bucket, 1)
				next.fails(&Restore{From: old.bucket, Yes: true}, name)
				report := result[jobs.Report](next, &Restore{From: old.bucket, Yes: true, AllowMissing: true})
				has(t, report, "state", 0, "10 to 20 without 0-9")
				says(t, strings.Join(report.Problems, "\n"), "state-0, offsets 0-9", name)
				next.reads("state", 0, 10, 20)
			})
		})
	}
}

func TestATruncatedSegmentIsReportedAndNoReaderHangsOnIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := lost(t)
		old.Restart()
		old.upload("orders", 0, 10, 20)
		old.upload("orders", 0, 20, 30)
		old.must(os.Truncate(old.files(".log")[1], 70))
		old.fails(&Backup{Action: "verify"}, "truncated")
		old.Kill()

		next := start(t, old.bucket, 1)
		next.fails(&Restore{From: old.bucket, DryRun: true}, "--allow-missing")
		next.fails(&Restore{From: old.bucket, Yes: true}, "truncated")
		has(t, result[jobs.Report](next, &Restore{From: old.bucket, Yes: true, AllowMissing: true}), "orders", 0, "0 to 30 without 10-19")
		next.reads("orders", 0, 0, 30, jobs.Range{Start: 10, End: 20})
	})
}

func TestVerifyMissesASegmentUnlessTheClusterHasDeletedIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := lost(t)
		c.Restart()
		for _, path := range c.files(fmt.Sprintf("/%020d-", 0)) {
			c.must(os.Remove(path))
		}
		c.fails(&Backup{Action: "verify"}, "orders-0, offsets 0-9: their segments are no longer in the bucket")
		c.trim("orders", 10)
		has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "orders", 0, "0 to 0 without 0-9")
	})
}

func TestTheNextBackupReplacesALostChunk(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		c.must(os.Remove(c.files("/records/")[0]))
		c.backup()
		has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "state", 0, "0 to 20")
	})
}

func TestBackupsAtSeveralNodesAtOnceAreAllWhole(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("state", 1, compacted)
		for round := range int64(6) {
			c.write("state", 0, round, round+1)
			ended := make(chan error)
			for node := range int32(3) {
				at := *c
				at.asked = node + 1
				go func() {
					_, err := at.run(&Backup{}, false, nil)
					ended <- err
				}()
			}
			c.must(<-ended, <-ended, <-ended)
		}
		for _, one := range result[jobs.Listing](c, &Backup{List: true}).Backups {
			result[jobs.Report](c, &Backup{Action: "verify", Backup: one.Name})
		}
	})
}

func TestOfTopicsWithOneNameTheNewestComesBackAndOnlyTheOperatorRemovesTheOthers(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := twoChunks(t)
		const generations = 6
		for generation := range int64(generations) {
			if generation > 0 {
				old.delete("orders")
			}
			old.create("orders", 1, tiered)
			old.upload("orders", 0, 0, generation+1)
		}
		old.Kill()

		left := old.files(".log")
		next := start(t, old.bucket, 1, func(s *config.Config) { s.Remote.Grace = time.Second })
		next.fails(&Backup{Action: "orphans", Remove: true, Yes: true}, "belongs to another cluster")
		has(t, next.restore(), "orders", 0, fmt.Sprint("0 to ", generations))
		for range keptLast + 1 {
			time.Sleep(time.Second)
			next.backup()
		}
		for _, path := range left {
			_, err := os.Stat(path)
			next.must(err)
		}
		_, err := next.run(&Backup{Action: "orphans", Remove: true}, false, func(string) error {
			return os.Remove(next.files("/backups/1-00000001")[0])
		})
		says(t, fmt.Sprint(err), "have changed since they were listed")
		removed := result[jobs.Orphans](next, &Backup{Action: "orphans", Remove: true, Yes: true})
		if got := next.files(".log"); len(removed.Objects) != 2*(generations-1)+3 || len(got) != 3 {
			t.Errorf("removed %v and left %v, want one segment, the skipped offsets and one chunk left", removed.Objects, got)
		}
		has(t, result[jobs.Report](next, &Backup{Action: "verify"}), "state", 0, fmt.Sprint("0 to ", gap+20))
		next.reads("orders", 0, 0, generations)
	})
}
