package mirror

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

var savedTopic = regexp.MustCompile(`orders-unmirrored-\w+`)

func TestReverseSavesWhatHasReplacedCopiedRecords(t *testing.T) {
	for want, regrown := range map[string][]string{
		"0:x": {"x"}, "0:x 1:y": {"x", "y"}, "0:x 1:y 2:z": {"x", "y", "z"},
	} {
		t.Run(fmt.Sprint(len(regrown), " in place of 2"), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				source := a.Nodes[0]
				w.must(source.Stop())
				saved := source.Disk.DurableClone()
				w.must(source.Start())
				a.write("orders", "c", "d")
				b.expect("orders", "0:a 1:b 2:c 3:d")
				heal := b.cutFrom(a)
				w.must(source.Stop())
				source.Disk = saved
				w.must(source.Start())
				a.write("orders", regrown...)
				a.create("unseen", 1)
				b.mirror("failover m --yes --as-is --no-fence")
				heal()

				output := a.mirror("reverse m --yes --from " + b.seeds())
				w.must(mentions(output, "orders-unmirrored-", "stay writable here: unseen."))
				a.expect(savedTopic.FindString(output), want)
				a.expect("orders", "0:a 1:b 2:c 3:d")
			})
		})
	}
}

func TestReverseSavesOldRecordsWithTheirTimestamps(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("failover m --yes --as-is --no-fence")
		client, now := a.client(), time.Now().Truncate(time.Millisecond)
		ages := []time.Duration{24 * time.Hour, 31 * time.Second, 0}
		for _, age := range ages {
			w.must(client.ProduceSync(w.ctx, &kgo.Record{Topic: "orders", Timestamp: now.Add(-age)}).FirstErr())
		}
		name := savedTopic.FindString(a.mirror("reverse m --yes --from " + b.seeds()))
		var saved []time.Duration
		for _, record := range w.poll(a.client(kgo.ConsumeTopics(name))) {
			saved = append(saved, now.Sub(record.Timestamp))
		}
		if !slices.Equal(saved, ages) {
			w.t.Errorf("got records of the ages %v, want %v", saved, ages)
		}
	})
}

func TestARepeatedReverseSavesTheRestAfterTheLogStartHasMoved(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("failover m --yes --as-is --no-fence")
		a.write("orders", "x", "y", "z")
		name := savedTopic.FindString(a.mirror("reverse m --dry-run --from " + b.seeds()))
		a.create(name, 1) // This is what a command leaves that is interrupted after the first record.
		w.must(a.producer.ProduceSync(w.ctx, &kgo.Record{
			Topic: name, Value: []byte("x"), Headers: []kgo.RecordHeader{{Key: "chronik.offset", Value: []byte("2")}},
		}).FirstErr())
		a.trim("orders", 3)
		a.mirror("reverse m --yes --from " + b.seeds())
		a.expect(name, "0:x 1:y 2:z")
	})
}

func TestARewoundGroupIsRewoundInTheFormerSourceToo(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.commit("before", "orders", 2)
		a.commit("after", "orders", 2)
		b.mirror("promote m --yes")
		a.commit("own", "orders", 2)
		b.commit("before", "orders", 1)
		a.mirror("reverse m --yes --from " + b.seeds())
		b.commit("after", "orders", 0)
		a.mirror("promote m --yes")
		got := []string{a.offsetOf("before", "orders"), a.offsetOf("after", "orders"), a.offsetOf("own", "orders")}
		w.must(same(got, "[1@-1 0@-1 2@-1]"))
	})
}

func TestAGroupThatGoesFurtherInTheStandbyIsNamed(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.commit("readers", "orders", 1)
		b.commit("readers", "orders", 2)
		w.eventually(func() error { return mentions(b.status().Notes, "further here", "readers") })
		w.must(mentions(b.mirror("promote m --yes"), "further here", "readers"))
	})
}

func TestAFormerSourceDropsTheOffsetsThatTheOtherClusterLacks(t *testing.T) {
	for command, wantOwn := range map[string]string{"promote": "2@-1", "failover --as-is --no-fence": "none"} {
		t.Run(command, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pairWithPayments()
				b.mirror(command + " m --yes")
				if command != "promote" {
					a.write("orders", "x")
				}
				b.commit("job", "orders", 1)
				b.setStart("workers", "orders", 1)
				a.commit("job", "payments", 3)
				a.setStart("workers", "payments", 3)
				a.commit("own", "orders", 2)
				output := a.mirror("reverse m --yes --from " + b.seeds())
				if command == "promote" {
					w.must(mentions(output, "keep offsets that the other cluster lacks", ": own."))
				}
				a.mirror("promote m --yes")
				b.mirror("reverse m --yes --from " + a.seeds())
				b.mirror("status --wait 1m")
				for _, c := range []*cluster{a, b} {
					got := []any{c.offsetOf("job", "orders"), c.offsetOf("job", "payments"), c.startOf("workers", "payments")}
					w.must(same(got, "[1@-1 none -1]"))
					c.expectOffset("own", "orders", wantOwn)
				}
			})
		})
	}
}

func TestReverseFindsTheForksOfATopicWhoseFirstPartitionNeverFollowed(t *testing.T) {
	run(t, func(w *world) {
		faults := new(kit.Faults)
		a, b := w.start("a", 1), w.start("b", 1, func(n *testcluster.Node) { n.Faults = faults })
		a.create("orders", 2)
		write := func(c *cluster, value string) {
			record := &kgo.Record{Topic: "orders", Partition: 1, Value: []byte(value)}
			w.must(c.client(kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(w.ctx, record).FirstErr())
		}
		write(a, "a")
		_, err := faults.Add(kit.Fault{Path: "**/group-orders-0", Message: "group.Propose", Do: kit.Drop, Times: -1})
		w.must(err)
		b.mirror("add m --yes --from " + a.seeds())
		b.expect("orders", "0:a")
		b.mirror("failover m --yes --as-is --no-fence")
		faults.Clear()
		if fork := b.status().Topics[0].Partitions[0].Fork; fork != nil {
			w.t.Fatalf("got the fork %+v, want that the first partition has missed the mirror", fork)
		}
		write(b, "b")
		a.mirror("reverse m --yes --from " + b.seeds())
		a.expect("orders", "0:a 1:b")
	})
}

func TestAGroupThatWasDeletedAfterASwitchDoesNotReturn(t *testing.T) {
	for _, command := range []string{"promote m --yes", "failover m --yes --as-is"} {
		t.Run(command, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				a.commit("retired", "orders", 1)
				b.expectOffset("retired", "orders", "1@-1")
				b.mirror(command)
				_, err := b.admin.DeleteGroup(w.ctx, "retired")
				w.must(err)
				a.commit("own", "orders", 2)
				a.mirror("reverse m --yes --from " + b.seeds())
				a.mirror("promote m --yes")
				w.must(same([]string{a.offsetOf("retired", "orders"), a.offsetOf("own", "orders")}, "[none 2@-1]"))
			})
		})
	}
}

func TestASealThatOutlastsAReverseRefusesNoTopics(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		b.mirror("promote m --yes")
		b.delete("payments")
		a.mirror("reverse m --yes --from " + b.seeds())
		a.mirror("promote m --yes")
		a.mirror("remove m --yes")
		a.expectSealed("payments")
		a.create("new", 1)
	})
}
