package mirror

import (
	"context"
	"fmt"
	"net"
	"reflect"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// expectSealed checks that a producer gets no acknowledgement.
func (c *cluster) expectSealed(topic string) {
	c.t.Helper()
	client := c.client(kgo.RecordRetries(2), kgo.DisableIdempotentWrite())
	defer client.Close()
	c.must(mentions(c.send(client, topic, "late"), "NOT_ENOUGH_REPLICAS"))
	status, err := c.node().Status(c.ctx)
	c.must(err)
	c.must(mentions(status.Warnings, "a standby cluster takes over", topic))
}

func TestThereAndBackTwice(t *testing.T) {
	run(t, func(w *world) {
		source, standby := w.pair()
		want := "0:a 1:b"
		for i := 2; i < 6; i++ {
			source.commit("readers", "orders", int64(i))
			standby.mirror("promote m --yes")
			standby.mirror("promote m --yes")
			w.must(same(standby.offsetOf("readers", "orders"), fmt.Sprint(i, "@-1")))
			source.expectSealed("orders")
			standby.write("orders", "x")
			standby.refuses("reverse m --yes --from "+source.seeds(), "run mirror reverse on the")
			source, standby, want = standby, source, fmt.Sprint(want, " ", i, ":x")
			standby.refuses("add m --yes --from "+source.seeds(), "run mirror reverse")
			w.must(mentions(standby.mirror("reverse m --yes --from "+source.seeds()), "goes on where it ended"))
			w.must(mentions(standby.mirror("reverse m --yes --from "+source.seeds()), "follows already"))
			standby.expect("orders", want)
			standby.mirror("verify m")
		}
	})
}

func TestFailoverReportsWhatIsLostAndReverseSavesIt(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		open := a.begin("open", "orders", "half")
		a.write("orders", "c") // The open transaction must not hold it back.
		w.eventually(func() error { return same(b.status().Topics[0].Partitions[0].End, "4") })
		b.expect("orders", "0:a 1:b")
		heal := b.cutFrom(a)
		w.must(open.EndTransaction(w.ctx, kgo.TryCommit))
		a.write("orders", "lost")
		for range 2 {
			w.must(mentions(b.mirror("failover m --yes --as-is --no-fence"), "from offset 2", "may be missing"))
		}
		b.write("orders", "d")
		b.expect("orders", "0:a 1:b 3:c 5:d")

		heal()
		a.refuses("reverse m --from "+b.seeds(), "2 records that only this cluster has", "--yes")
		a.expect("orders", "0:a 1:b 2:half 3:c 5:lost")
		output := a.mirror("reverse m --yes --from " + b.seeds())
		a.expect(regexp.MustCompile(`orders-unmirrored-\w+`).FindString(output), "0:half 1:lost")
		a.expect("orders", "0:a 1:b 3:c 5:d")
		a.mirror("promote m --yes")
		a.write("orders", "e")
		a.expect("orders", "0:a 1:b 3:c 5:d 6:e")
	})
}

func TestAPromotionThatCannotEndLeavesTheSourceInCharge(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		open := a.begin("open", "orders", "c")
		b.refuses("promote m --yes --timeout 5s", "was given up", "open transaction")
		a.write("orders", "d")
		w.must(mentions(w.send(b.client(), "orders", "x"), "POLICY_VIOLATION"))

		interrupted, cancel := context.WithTimeout(w.ctx, 3*time.Second)
		defer cancel()
		_, err := b.tryWithin(interrupted, "promote m --yes --no-catch-up")
		w.must(mentions(err, "deadline"))
		a.expectSealed("orders")
		w.must(open.EndTransaction(w.ctx, kgo.TryCommit))
		b.mirror("promote m --yes")
		b.expect("orders", "0:a 1:b 2:c 3:d")
	})
}

func TestTopicsAreMovedOneByOne(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("payments", 1)
		a.write("payments", "p")
		b.expect("payments", "0:p")
		b.mirror("promote m orders --yes")
		b.write("orders", "c")
		a.write("payments", "q")
		b.expect("payments", "0:p 1:q")
		b.delete("orders") // The mirror must not bring it back.
		time.Sleep(10 * time.Second)
		w.must(same(len(b.status().Topics), "1"))
		b.mirror("pause m")
		b.mirror("remove m --yes --as-is")
		b.write("payments", "r")
		b.expect("payments", "0:p 1:q 2:r")
		w.must(mentions(b.mirror("status"), "no mirror"))
	})
}

// TestAPromotionSurvivesAKillAtEachStep kills a cluster at the nth message to a replica of the topic or of the
// metadata, for growing n, until the command ends before that message.
func TestAPromotionSurvivesAKillAtEachStep(t *testing.T) {
	for _, c := range []struct{ command, victim string }{{"promote", "a"}, {"promote", "b"}, {"failover --as-is", "b"}} {
		t.Run(c.command+"/"+c.victim, func(t *testing.T) {
			t.Parallel()
			for step, killed := int32(1), true; killed; step++ {
				killed = false
				t.Run(fmt.Sprint(step), func(t *testing.T) {
					runAlone(t, func(w *world) { killed = killAtStep(w, c.command, c.victim, step) })
				})
				if !killed && step < 3 {
					t.Errorf("the command has only %d steps", step-1)
				}
			}
		})
	}
}

func killAtStep(w *world, command, victim string, step int32) (killed bool) {
	var remaining atomic.Int32
	due := make(chan struct{})
	count := func(n *testcluster.Node) {
		n.Trace = func(who kit.Address, message any) {
			if strings.HasPrefix(n.Hostname, victim) && isProposal(who, message) && remaining.Add(-1) == 0 {
				close(due)
				time.Sleep(time.Millisecond) // The kill comes before the turn.
			}
		}
	}
	a, b := w.start("a", 1, count), w.start("b", 1, count)
	a.create("orders", 1)
	a.write("orders", "a")
	b.follow(a)
	if command != "promote" {
		a.begin("first", "orders", "x")
		a.begin("second", "orders", "y")
	} else {
		a.write("orders", "x", "y")
	}
	w.eventually(func() error { return same(b.status().Topics[0].Partitions[0].End, "3") })
	remaining.Store(step)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = b.try(command + " m --yes") // The kill may interrupt it.
	}()
	select {
	case <-due:
		killed = true
		map[string]*cluster{"a": a, "b": b}[victim].restart()
	case <-ended:
	}
	<-ended
	remaining.Store(0)
	b.mirror(command + " m --yes")
	if b.write("orders", "z"); command != "promote" {
		b.expect("orders", "0:a 5:z")
	} else {
		b.expect("orders", "0:a 1:x 2:y 3:z")
		a.expectSealed("orders")
	}
	return killed
}

// isProposal reports whether a message asks for an entry in the log of the topic or of the metadata.
func isProposal(who kit.Address, message any) bool {
	if batch, is := message.(kit.Batch); is {
		message = batch.Messages[0]
	}
	path := who.ID()
	return reflect.TypeOf(message).Name() == "Propose" &&
		(strings.HasSuffix(path, "group-orders-0") || strings.HasSuffix(path, "group-meta"))
}

// TestClientsOutliveASwitch has clients that find the other cluster behind the same addresses.
func TestClientsOutliveASwitch(t *testing.T) {
	for _, elected := range []string{"a", "b"} {
		t.Run("more elections at "+elected, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				for range 5 {
					map[string]*cluster{"a": a, "b": b}[elected].restart()
				}
				var target atomic.Pointer[cluster]
				target.Store(a)
				switched := kgo.Dialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
					return a.Dial(ctx, network, target.Load().seeds())
				})
				producer, consumer := a.client(switched), a.client(switched, kgo.ConsumeTopics("orders"))
				w.must(w.send(producer, "orders", "c"))
				w.must(same(listed(w.poll(consumer)), "0:a 1:b 2:c"))
				b.mirror("promote m --yes")
				for range 3 { // One of them would get the id of the old producer, if both clusters counted from 0.
					b.write("orders", "n")
				}
				target.Store(b)
				a.kill()
				w.must(w.send(producer, "orders", "d", "e"))
				time.Sleep(10 * time.Second)
				w.must(same(listed(w.poll(consumer)), "3:n 4:n 5:n 6:d 7:e"))
				ids := map[int64]bool{}
				for _, record := range b.committed("orders") {
					if isNew := string(record.Value) == "n"; isNew && ids[record.ProducerID] {
						t.Errorf("both clusters have given out the producer id %d", record.ProducerID)
					}
					ids[record.ProducerID] = true
				}
			})
		})
	}
}

// The last stable offset is at the end of the log, and the source has yet to write a marker there.
func TestPromoteWaitsForATransactionWhoseRecordsWereDeleted(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1)
		b.follow(a)
		producer := a.client(kgo.TransactionalID("open"))
		defer producer.Close()
		w.must(producer.BeginTransaction())
		w.must(producer.ProduceSync(w.ctx, &kgo.Record{Topic: "orders"}).FirstErr())
		a.trim("orders", 1)
		b.refuses("promote m --yes --timeout 10s", "orders-0 has an open transaction")
		w.must(producer.EndTransaction(w.ctx, kgo.TryAbort))
		b.mirror("promote m --yes")
	})
}
