package mirror

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// pair returns two single nodes, of which b follows the topic orders of a. It has the records "a" and "b".
func (w *world) pair(flags ...string) (a, b *cluster) {
	a, b = w.start("a", 1), w.start("b", 1)
	a.create("orders", 1)
	a.write("orders", "a", "b")
	b.follow(a, flags...)
	return a, b
}

func TestRecordsStayTheSameThroughRestartsOnBothSides(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 3), w.start("b", 3)
		a.create("orders", 1)
		b.follow(a)
		// The client cannot read zstd in virtual time, since a finalizer closes its decoder.
		codecs := []kgo.CompressionCodec{
			kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(),
		}
		for i, codec := range codecs {
			record := &kgo.Record{
				Topic: "orders", Key: []byte("key"), Value: []byte(strings.Repeat("value", 100)),
				Timestamp: time.Now().Add(-time.Hour), Headers: []kgo.RecordHeader{{Key: "number", Value: []byte{byte(i)}}},
			}
			w.must(a.client(kgo.ProducerBatchCompression(codec)).ProduceSync(w.ctx, record).FirstErr())
			for _, n := range []*testcluster.Node{a.Nodes[i%3], b.Nodes[i%3]} {
				w.must(n.Kill())
				time.Sleep(3 * time.Second)
				w.must(n.Start())
			}
		}
		b.restart()
		w.must(a.begin("aborts", "orders", "aborted").EndTransaction(w.ctx, kgo.TryAbort))
		w.must(a.begin("commits", "orders", "committed").EndTransaction(w.ctx, kgo.TryCommit))
		describe := func(c *cluster) (all []string) {
			for _, r := range c.committed("orders") {
				all = append(all, fmt.Sprint(r.Offset, r.Key, len(r.Value), r.Timestamp, r.Headers, r.Attrs, r.ProducerID))
			}
			return all
		}
		want := describe(a)
		w.must(same(len(want), "5"))
		w.eventually(func() error { return same(describe(b), fmt.Sprint(want)) })
		b.mirror("status --wait 1m")
		w.must(mentions(b.mirror("verify m"), "the same 5 records"))
	})
}

func TestACopyRefusesChangesOfClients(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		w.must(mentions(w.send(b.client(), "orders", "c"), "POLICY_VIOLATION"))
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 1, -1)
		deleted, _ := b.admin.DeleteRecords(w.ctx, offsets)
		w.must(mentions(deleted.Error(), "POLICY_VIOLATION"))
		grown, _ := b.admin.CreatePartitions(w.ctx, 1, "orders")
		w.must(mentions(grown.Error(), "POLICY_VIOLATION"))
		for _, change := range []kadm.AlterConfig{
			{Op: kadm.DeleteConfig, Name: "internal.copy"}, {Name: "internal.copy", Value: new(`{"phase": "promoted"}`)},
		} {
			if altered, _ := b.admin.AlterTopicConfigs(w.ctx, []kadm.AlterConfig{change}, "orders"); altered[0].Err == nil {
				t.Errorf("a client has made the change %v", change)
			}
		}
		_, err := b.admin.AlterTopicConfigsState(w.ctx, nil, "orders") // This replaces all configs.
		w.must(err)
		w.must(mentions(w.send(b.client(), "orders", "c"), "POLICY_VIOLATION"))
		b.expect("orders", "0:a 1:b")
	})
}

func TestTopicsPartitionsAndConfigsFollow(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("orders*", "--except", "orders-local")
		for _, topic := range []string{"orders-new", "orders-local", "other"} {
			a.create(topic, 1, "retention.ms=3600000")
			a.write(topic, "x")
		}
		b.expect("orders-new", "0:x")
		w.must(same(b.config("orders-new", "retention.ms"), "3600000"))
		w.must(same(len(b.status().Topics), "2"))

		w.must(topics.Configure(w.ctx, a.producer, "orders-new", "retention.ms", "7200000"))
		w.eventually(func() error { return same(b.config("orders-new", "retention.ms"), "7200000") })
		_, err := a.admin.AlterTopicConfigs(w.ctx, []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: "retention.ms"}}, "orders-new")
		w.must(err)
		w.eventually(func() error { return same(b.config("orders-new", "retention.ms"), "604800000") })

		_, err = a.admin.CreatePartitions(w.ctx, 1, "orders-new")
		w.must(err)
		w.must(a.client().ProduceSync(w.ctx, &kgo.Record{Topic: "orders-new", Partition: 1, Value: []byte("x")}).FirstErr())
		b.expect("orders-new", "0:x 0:x")
	})
}

func TestATopicThatTheSourceDeletesIsKeptAndReported(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.delete("orders")
		b.expectProblem("topic orders", "has deleted the topic")
		a.create("orders", 1)
		a.write("orders", "x", "y", "z")
		time.Sleep(10 * time.Second)
		b.expectProblem("topic orders")
		b.expect("orders", "0:a 1:b")
		b.delete("orders")
		b.expect("orders", "0:x 1:y 2:z")
		b.mirror("status --wait 1m")
	})
}

func TestTheLogStartFollows(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		var together []*kgo.Record
		for _, value := range []string{"c", "d", "e"} {
			together = append(together, &kgo.Record{Topic: "orders", Value: []byte(value)})
		}
		w.must(a.producer.ProduceSync(w.ctx, together...).FirstErr())
		b.expect("orders", "0:a 1:b 2:c 3:d 4:e")
		a.trim("orders", 3) // No record comes, and the offset is in the middle of a batch.
		b.expect("orders", "3:d 4:e")

		late := w.start("late", 1)
		late.follow(a)
		late.expect("orders", "3:d 4:e")

		b.mirror("pause m")
		b.expectProblem("is paused")
		time.Sleep(time.Second)
		a.write("orders", "f", "g", "h")
		a.trim("orders", 7)
		b.mirror("resume m")
		b.expect("orders", "7:h")
		b.expectReport("orders-0 lacks the offsets 5 to 6")
	})
}

func TestKeepRetentionKeepsWhatTheSourceDeletes(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("--keep-retention")
		w.must(topics.Configure(w.ctx, b.producer, "orders", "retention.ms", "-1"))
		w.must(topics.Configure(w.ctx, a.producer, "orders", "retention.ms", "3600000"))
		a.trim("orders", 2)
		a.write("orders", "c")
		time.Sleep(10 * time.Second)
		b.expect("orders", "0:a 1:b 2:c")
		w.must(same(b.config("orders", "retention.ms"), "-1"))
	})
}

func TestASourceThatHasLostItsTailStopsOnlyThatPartition(t *testing.T) {
	for name, regrown := range map[string][]string{"shorter": nil, "as long": {"x", "y"}, "longer": {"x", "y", "z"}} {
		t.Run(name, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				a.create("other", 1)
				source := a.Nodes[0]
				w.must(source.Stop())
				saved := source.Disk.DurableClone()
				w.must(source.Start())
				a.write("orders", "c", "d")
				b.expect("orders", "0:a 1:b 2:c 3:d")

				heal := b.cutFrom(a)
				w.must(source.Stop())
				source.Disk = saved // It gives out the same leader epoch again.
				w.must(source.Start())
				a.write("orders", regrown...)
				a.write("other", "o")
				heal()
				b.expectProblem("has stopped orders-0", "delete the topic here")
				b.expect("other", "0:o")
				b.refuses("promote m --yes", "cannot be promoted")
				b.mirror("resume m")
				b.restart()
				b.expectProblem("has stopped orders-0")
				b.expect("orders", "0:a 1:b 2:c 3:d")
				b.mirror("failover m --yes --as-is --no-fence")
				b.write("orders", "e")
				b.expect("orders", "0:a 1:b 2:c 3:d 4:e")
			})
		})
	}
}

func TestAnotherClusterAtTheAddressOfTheSourceIsNotFollowed(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("--max-lag", "10s")
		a.kill()
		impostor := w.start("a", 1)
		impostor.create("orders", 1)
		impostor.write("orders", "a", "b", "c")
		b.expectProblem("is behind with orders-0", "cluster")
		b.expect("orders", "0:a 1:b")
	})
}

func compactSoon(n *testcluster.Node) { n.Config.Log.CompactionCheckInterval = time.Second }

func TestACompactedTopicStopsIfItMayHaveMissedATombstone(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1, compactSoon), w.start("b", 1, compactSoon)
		a.create("table", 1, "cleanup.policy=compact", "delete.retention.ms=40000", "segment.ms=1000",
			"min.cleanable.dirty.ratio=0.001")
		a.write("table", "k=1", "k=2")
		b.follow(a)
		roll := func() {
			time.Sleep(5 * time.Second)
			a.write("table", "r=r")
		}
		roll()
		b.expect("table", "1:k=2 2:r=r") // The standby compacts its own copy.

		b.mirror("pause m")
		time.Sleep(time.Second)
		a.write("table", "k=")
		b.expectProblem("half of delete.retention.ms")
		for range 12 {
			roll()
		}
		b.mirror("resume m")
		b.expectProblem("has stopped table-0", "may lack deletions")
		b.delete("table")
		b.eventually(func() error { return same(listed(b.committed("table")), listed(a.committed("table"))) })
		b.mirror("status --wait 1m")
	})
}

func TestAnUnreachableSourceIsNotCalledCurrent(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("--max-lag", "10s")
		other := w.start("other", 1)
		other.create("payments", 1)
		b.mirror("add second --from " + other.seeds())
		heal := b.cutFrom(a)
		time.Sleep(api.CurrentWithin + time.Second)
		w.must(same(b.status().State, "behind"))
		b.expectProblem("is behind with orders-0", "cannot copy topics")
		b.expectReport("mirror m is behind")
		for _, part := range b.status().Parts {
			if part.Off == "" && *part.Age < 10 {
				t.Errorf("%s has the age %v", part.Name, *part.Age)
			}
		}
		other.write("payments", "p") // The dead source stalls only its own mirror.
		b.expect("payments", "0:p")
		a.write("orders", "c")
		heal()
		b.mirror("status --wait 1m")
		b.expect("orders", "0:a 1:b 2:c")
	})
}

func TestTheBandwidthLimitHolds(t *testing.T) {
	run(t, func(w *world) {
		const batches, size = 100, 16 << 10
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1)
		value := make([]byte, size)
		for range batches {
			_, _ = rand.Read(value) // It never fails.
			w.must(a.producer.ProduceSync(w.ctx, &kgo.Record{Topic: "orders", Value: value}).FirstErr())
		}
		b.mirror("add m --rate 32KiB --from " + a.seeds())
		time.Sleep(20 * time.Second)
		if end := b.status().Topics[0].Partitions[0].End; end < 30 || end > 42 {
			t.Errorf("got %d batches in 20 s, want two in each second", end)
		}
		b.refuses("limit m 5", "1KiB")
		b.mirror("limit m unlimited")
		b.mirror("status --wait 3s")
		w.must(mentions(b.mirror("verify m"), "the same 100 records"))
	})
}

func TestAStandbyCanBeTheSourceOfAnother(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		c := w.start("c", 1)
		c.follow(b)
		w.must(a.begin("aborts", "orders", "x").EndTransaction(w.ctx, kgo.TryAbort))
		a.write("orders", "c")
		a.commit("readers", "orders", 2)
		c.expect("orders", "0:a 1:b 4:c")
		c.expectOffset("readers", "orders", "2@-1")
		b.mirror("promote m --yes")
		b.write("orders", "d")
		c.expect("orders", "0:a 1:b 4:c 5:d")
		c.mirror("status --wait 1m")
		c.mirror("promote m --yes")
		c.write("orders", "e")
		c.expect("orders", "0:a 1:b 4:c 5:d 6:e")
	})
}

func TestAddRefusesWhatCannotWork(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("orders")
		from := " --yes --from " + a.seeds()
		a.create("taken", 1)
		a.write("taken", "theirs")
		b.create("taken", 1)
		b.write("taken", "ours")
		b.refuses("add n taken"+from, "is no copy")
		b.refuses("add n orders"+from, "it follows the mirror m")
		b.refuses("add n missing"+from, `no topic "missing"`)
		b.refuses("add m taken"+from, "leave it out")
		b.refuses("add n/o"+from, "the name of a mirror")
		b.refuses("add n --from nowhere", "not HOST:PORT")
		b.refuses("add n --from nowhere:9092", "cannot be used")
		b.refuses("add n --from "+b.seeds(), "this cluster itself")
		b.refuses("add n --credentials site"+from, "mirror.credentials_file")
		a.refuses("add n orders --from "+b.seeds(), "is itself a mirror of this cluster")
		a.refuses("reverse n orders --yes --from "+b.seeds(), "promote it there first")
		b.refuses("promote n --yes", "no mirror")
		b.refuses("promote m other --yes", `no topic "other"`)
		b.refuses("failover m --as-is", "--yes")
		b.expect("taken", "0:ours")
		b.mirror("status --wait 1m")
	})
}

func TestWhatKafkaStreamsHasPurgedIsNoLoss(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		retentions := map[string]string{"purged-repartition": "-1", "expiring-repartition": "3600000", "orders": "-1"}
		for topic, retention := range retentions {
			a.create(topic, 1, "retention.ms="+retention)
			a.write(topic, "a")
		}
		b.follow(a)
		heal := b.cutFrom(a)
		time.Sleep(time.Minute) // No fetch is under way any more.
		for topic := range retentions {
			a.write(topic, "b", "c", "d")
			a.trim(topic, 3)
		}
		heal()
		b.expect("purged-repartition", "3:d")
		b.expectReport("expiring-repartition-0 lacks", "orders-0 lacks")
		status, err := b.node().Status(w.ctx)
		if w.must(err); mentions(status.Problems, "purged-repartition-0 lacks") == nil {
			t.Errorf("got %q, want no report of the purged topic", status.Problems)
		}
	})
}
