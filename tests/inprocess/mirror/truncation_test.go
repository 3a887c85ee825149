package mirror

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// failOverUnseen fails over to the standby while the source goes on with some work.
func (c *cluster) failOverUnseen(source *cluster, work func()) {
	c.t.Helper()
	heal := c.cutFrom(source)
	defer heal()
	work()
	c.mirror("failover m --yes --as-is")
}

func (c *cluster) topicID(topic string) string {
	details, err := c.admin.ListTopics(c.ctx, topic)
	c.must(err)
	return details[topic].ID.String()
}

func TestReverseKeepsTheSharedRecordsAndCopiesOnlyWhatItLacks(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.start("a", nodes), w.start("b", nodes)
				a.create("orders", 2)
				a.write("orders", "a", "b")
				b.follow(a)
				id := a.topicID("orders")
				b.failOverUnseen(a, func() { a.write("orders", "x", "y", "z") })
				a.commit("only-here", "orders", 5)
				b.write("orders", "c")
				w.must(mentions(a.mirror("reverse m --dry-run --from "+b.seeds()), "is truncated at the fork; 3 records"))
				name := savedTopic.FindString(a.mirror("reverse m --yes --from " + b.seeds()))
				a.expect("orders", "0:a 1:b 2:c")
				a.expect(name, "0:x 1:y 2:z")
				w.must(same(a.topicID("orders"), id))
				a.expectOffset("only-here", "orders", "none")
				a.restart()
				a.mirror("status --wait 1m")
				a.mirror("verify m")

				// The next fork has other records at the same offsets, which are saved too.
				a.mirror("promote m --yes")
				b.mirror("reverse m --yes --from " + a.seeds())
				b.mirror("status --wait 1m")
				b.failOverUnseen(a, func() { a.write("orders", "u", "v") })
				a.expect(savedTopic.FindString(a.mirror("reverse m --yes --from "+b.seeds())), "0:u 1:v")
				a.expect("orders", "0:a 1:b 2:c")
				a.eventually(func() error {
					status, err := a.node().Status(a.ctx)
					if err == nil {
						err = same(status.Problems, "[]")
					}
					return err
				})
			})
		})
	}
}

func TestATransactionThatOnlyTheFormerSourceHasCommittedIsSavedAndThenAborted(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		producer := a.begin("payments", "orders", "half")
		a.write("orders", "c")
		w.eventually(func() error { return same(b.status().Topics[0].Partitions[0].End, "4") })
		b.failOverUnseen(a, func() {
			w.must(w.send(producer, "orders", "rest"))
			w.must(producer.EndTransaction(w.ctx, kgo.TryCommit))
		})
		b.write("orders", "d")
		a.expect(savedTopic.FindString(a.mirror("reverse m --yes --from "+b.seeds())), "0:half 1:rest")
		a.expect("orders", "0:a 1:b 3:c 5:d")
		a.restart()
		a.expect("orders", "0:a 1:b 3:c 5:d")
	})
}

func TestAConsumerOfTheFormerSourceLearnsOfTheTruncation(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		consumer := a.client(kgo.ConsumeTopics("orders"))
		b.failOverUnseen(a, func() { a.write("orders", "x", "y") })
		w.must(same(listed(w.poll(consumer)), "0:a 1:b 2:x 3:y"))
		consumer.PauseFetchTopics("orders")
		time.Sleep(2 * time.Second)
		b.write("orders", "c", "d", "e")
		a.mirror("reverse m --yes --from " + b.seeds())
		a.expect("orders", "0:a 1:b 2:c 3:d 4:e")
		consumer.ResumeFetchTopics("orders")
		time.Sleep(10 * time.Second)
		w.must(same(listed(w.poll(consumer)), "2:c 3:d 4:e"))
	})
}

func TestAPartitionThatIsCompactedBeyondTheForkIsCopiedAgain(t *testing.T) {
	run(t, func(w *world) {
		often := func(n *testcluster.Node) { n.Config.Log.CompactionCheckInterval = time.Second }
		a, b := w.start("a", 1, often), w.start("b", 1)
		a.create("orders", 1, "cleanup.policy=compact", "max.compaction.lag.ms=60000")
		a.write("orders", "k=1", "other=1")
		b.follow(a)
		b.failOverUnseen(a, func() { a.write("orders", "k=2") })
		w.must(topics.Configure(w.ctx, a.producer, "orders", "max.compaction.lag.ms", "1000"))
		a.expect("orders", "1:other=1 2:k=2")
		w.must(mentions(a.mirror("reverse m --yes --from "+b.seeds()), "1 of its partitions are copied again"))
		a.expect("orders", "0:k=1 1:other=1")
	})
}

func withBucket(w *world) func(*testcluster.Node) {
	return func(n *testcluster.Node) {
		w.must(vfs.MkdirAllSync(n.Disk, "/bucket"))
		n.Config.Remote.URL, n.Config.Remote.BackupTopics = "/bucket", "all"
		n.Config.Log.RetentionCheckInterval, n.Config.Remote.Lag = time.Second, time.Second
	}
}

func (c *cluster) awaitLocalStart(topic string, least int64) {
	c.t.Helper()
	c.eventually(func() error {
		local, err := c.admin.ListLocalLogStartOffsets(c.ctx, topic)
		if start, _ := local.Lookup(topic, 0); start.Offset < least {
			return fmt.Errorf("the local log starts at %d: %v", start.Offset, err)
		}
		return nil
	})
}

func TestReverseKeepsTieredRecords(t *testing.T) {
	for _, evicted := range []bool{false, true} {
		t.Run(fmt.Sprint("the stray records are only in the bucket: ", evicted), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.start("a", 1, withBucket(w)), w.start("b", 1)
				a.create("orders", 1, "segment.ms=1000", "remote.storage.enable=true", "local.retention.ms=1000")
				b.follow(a, "--keep-retention")
				var want []string
				for i := range 4 {
					a.write("orders", "s")
					want = append(want, fmt.Sprint(i, ":s"))
					time.Sleep(5 * time.Second)
				}
				a.awaitLocalStart("orders", 3)
				if !evicted {
					w.must(topics.Configure(w.ctx, a.producer, "orders", "local.retention.ms", "3600000"))
				}
				b.failOverUnseen(a, func() { a.write("orders", "x", "y") })
				time.Sleep(10 * time.Second)
				a.runJob("/admin/backup", nil)
				if evicted {
					a.awaitLocalStart("orders", 6)
				}
				b.trim("orders", 3) // Only the bucket has these now.
				b.write("orders", "c", "d", "e")
				want = append(want, "4:c 5:d 6:e")
				a.expect(savedTopic.FindString(a.mirror("reverse m --yes --keep-retention --from "+b.seeds())), "0:x 1:y")
				a.expect("orders", strings.Join(want, " "))
				w.must(topics.Configure(w.ctx, a.producer, "orders", "local.retention.ms", "1000"))
				a.awaitLocalStart("orders", 7)
				a.restart()
				a.expect("orders", strings.Join(want, " "))
				a.runJob("/admin/backup", nil)
				a.runJob("/admin/restore/topics", admin.Restore{Topics: []string{"orders"}, As: "restored"})
				a.expect("restored", strings.Join(want, " "))
			})
		})
	}
}

func TestAFormerSourceWithMorePartitionsIsDeletedAndCopiedAgain(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.failOverUnseen(a, func() {
			a.write("orders", "x")
			_, err := a.admin.UpdatePartitions(w.ctx, 2, "orders")
			w.must(err)
		})
		output := a.mirror("reverse m --yes --from " + b.seeds())
		w.must(mentions(output, "is deleted and copied again"))
		a.expect(savedTopic.FindString(output), "0:x")
		a.expect("orders", "0:a 1:b")
	})
}

func TestReverseSavesSharedRecordsThatNeitherClusterCanKeep(t *testing.T) {
	t.Run("in a remote segment across the fork", func(t *testing.T) {
		run(t, func(w *world) {
			slow := func(n *testcluster.Node) { n.Config.Remote.Lag = 5 * time.Minute }
			a, b := w.start("a", 1, withBucket(w), slow), w.start("b", 1)
			a.create("orders", 1, "segment.ms=600000", "remote.storage.enable=true", "local.retention.ms=1000")
			b.follow(a, "--keep-retention")
			a.write("orders", "old")
			time.Sleep(12 * time.Minute)
			a.write("orders", "deleted", "shared")
			time.Sleep(50 * time.Millisecond)
			b.failOverUnseen(a, func() { a.write("orders", "x") })
			time.Sleep(15 * time.Minute)
			a.awaitLocalStart("orders", 4)
			b.write("orders", "c")
			b.trim("orders", 2)
			output := a.mirror("reverse m --yes --keep-retention --from " + b.seeds())
			w.must(mentions(output, "1 of its partitions are copied again"))
			a.expect(savedTopic.FindString(output), "0:deleted 1:x")
			a.expect("orders", "0:old 2:shared 3:c")
		})
	})
	t.Run("in a compacted topic that may have missed deletions", func(t *testing.T) {
		run(t, func(w *world) {
			a, b := w.start("a", 1), w.start("b", 1)
			a.create("orders", 1, "cleanup.policy=compact,delete", "delete.retention.ms=600000")
			a.write("orders", "k1=1", "k2=1")
			b.follow(a)
			b.failOverUnseen(a, func() { a.write("orders", "x=1") })
			b.write("orders", "k3=1")
			b.trim("orders", 2)
			time.Sleep(6 * time.Minute)
			output := a.mirror("reverse m --yes --keep-retention --from " + b.seeds())
			a.expect(savedTopic.FindString(output), "0:k1=1 1:k2=1 2:x=1")
			a.expect("orders", "2:k3=1")
		})
	})
}

func TestAReplicaThatHasReceivedACompactedLogDoesNotTruncateIt(t *testing.T) {
	run(t, func(w *world) {
		often := func(n *testcluster.Node) { n.Config.Log.CompactionCheckInterval = time.Second }
		a, b := w.start("a", 3, often), w.start("b", 1)
		_, err := a.admin.CreateTopic(w.ctx, 1, 1, map[string]*string{"cleanup.policy": new("compact")}, "orders")
		w.must(err)
		a.write("orders", "k=1", "other=1")
		b.follow(a)
		b.failOverUnseen(a, func() { a.write("orders", "k=2") })
		w.must(topics.Configure(w.ctx, a.producer, "orders", "max.compaction.lag.ms", "1000"))
		a.expect("orders", "1:other=1 2:k=2")
		w.must(topics.Configure(w.ctx, a.producer, "orders", "max.compaction.lag.ms", "86400000"))
		time.Sleep(10 * time.Minute) // The entries leave the WAL, so that a new replica gets a snapshot.
		described, err := a.admin.ListTopics(w.ctx, "orders")
		w.must(err)
		var moved kadm.AlterPartitionAssignmentsReq
		moved.Assign("orders", 0, []int32{described["orders"].Partitions[0].Leader%3 + 1})
		_, err = a.admin.AlterPartitionAssignments(w.ctx, moved)
		w.must(err)
		time.Sleep(time.Minute)
		a.restart()
		time.Sleep(10 * time.Second)
		a.mirror("reverse m --yes --from " + b.seeds())
		a.expect("orders", "0:k=1 1:other=1")
	})
}
