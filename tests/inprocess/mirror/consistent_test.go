package mirror

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// transfer commits one record in each of the topics debits and credits.
func (c *cluster) transfer(value string) {
	c.t.Helper()
	producer := c.begin("teller", "debits", value)
	defer producer.Close()
	c.must(c.send(producer, "credits", value))
	c.must(producer.EndTransaction(c.ctx, kgo.TryCommit))
}

func (c *cluster) awaitCut() {
	c.t.Helper()
	since := time.Now()
	c.eventually(func() error {
		if status := c.status(); status.CutAge == nil || *status.CutAge >= time.Since(since).Seconds() {
			return fmt.Errorf("there is no new cut: %v", status.Notes)
		}
		return nil
	})
}

// splitTransfer leaves the standby with a whole transfer, and with one half of the next.
func (w *world) splitTransfer(nodes int) (a, b *cluster) {
	a, b = w.start("a", nodes), w.start("b", nodes)
	a.create("debits", 1)
	a.create("credits", 1)
	a.transfer("first")
	a.commit("readers", "debits", 1)
	b.follow(a)
	b.awaitCut()
	b.mirror("pause m credits")
	time.Sleep(time.Second)
	a.transfer("second")
	a.begin("slow", "debits", "open")
	a.write("debits", "plain")
	a.commit("readers", "debits", 3)
	b.expect("debits", "0:first 2:second")
	b.expectOffset("readers", "debits", "3@-1")
	a.kill()
	b.mirror("resume m")
	return a, b
}

var savedDebits = regexp.MustCompile(`debits-unmirrored-\w+`)

func TestAConsistentFailoverSplitsNoTransaction(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.splitTransfer(nodes)
				output := b.mirror("failover m --yes")
				w.must(mentions(output, "Saved 2 records of debits", "Each transaction is whole or absent"))
				b.expect(savedDebits.FindString(output), "0:second 1:plain")
				b.expectOffset("readers", "debits", "1@-1")
				b.transfer("third")
				b.expect("debits", "0:first 2:third")
				b.expect("credits", "0:first 2:third")
				w.must(mentions(b.mirror("failover m --yes"), "Each transaction is whole or absent"))

				w.must(a.Start())
				time.Sleep(11 * time.Minute) // The open transaction times out.
				a.mirror("reverse m --yes --from " + b.seeds() + " debits credits")
				a.expect("debits", "0:first 2:third")
				a.expect("credits", "0:first 2:third")
			})
		})
	}
}

func TestAnInterruptedConsistentFailoverIsRepeatedOrGivenUp(t *testing.T) {
	for _, repeats := range []bool{true, false} {
		t.Run(fmt.Sprint("repeats: ", repeats), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.splitTransfer(1)
				_, err := b.node().ChangeMirror(w.ctx, api.Change{Name: "m", Action: api.Freeze, Consistent: true})
				w.must(err)
				b.restart()
				b.expectProblem("A failover has stopped credits, debits")
				if repeats {
					b.expect(savedDebits.FindString(b.mirror("failover m --yes")), "0:second 1:plain")
					b.expect("debits", "0:first")
					return
				}
				w.must(a.Start())
				b.mirror("resume m")
				b.expect("credits", "0:first 2:second")
				b.mirror("status --wait 1m")
			})
		})
	}
}

func TestAConsistentDrillIsDiscarded(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.splitTransfer(1)
		output := b.mirror("failover m --consistent --drill --yes") // The source may never come back.
		b.expect(savedDebits.FindString(output), "0:second 1:plain")
		b.transfer("trial")
		b.expect("debits", "0:first 2:trial")
		w.must(a.Start())
		b.mirror("discard m --yes")
		b.expect("debits", "0:first 2:second")
		b.expect("credits", "0:first 2:second")

		b.mirror("status --wait 1m")
		if output := b.mirror("failover m --consistent --drill --yes"); strings.Contains(output, "Saved") {
			w.t.Errorf("a drill has saved records that its source has:\n%s", output)
		}
	})
}

func TestWithoutACutAConsistentFailoverChangesNothing(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("--without cuts")
		w.must(a.begin("teller", "orders", "c").EndTransaction(w.ctx, kgo.TryCommit))
		b.refuses("failover m --consistent --abandon-source --yes", "there is no consistent cut", "--without cuts")
		b.mirror("status --wait 1m")
	})
}

func TestASourceWithoutTransactionsGoesBackToItsCutToo(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.awaitCut()
		a.write("orders", "c")
		b.expect("orders", "0:a 1:b 2:c")
		b.awaitCut()
		w.must(mentions(b.mirror("failover m --consistent --abandon-source --yes"), "go back to", "Each transaction is whole or absent"))
		b.expect("orders", "0:a 1:b 2:c")
	})
}

// Kafka Streams deletes its input as soon as it has committed it.
func TestInputStaysUntilNoCutNeedsIt(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("other", 1)
		w.must(a.begin("teller", "other", "t").EndTransaction(w.ctx, kgo.TryCommit))
		a.commit("readers", "orders", 0)
		b.mirror("status --wait 1m")
		b.awaitCut()
		b.awaitCut()
		b.mirror("pause m other")
		a.commit("readers", "orders", 2)
		a.trim("orders", 2)
		time.Sleep(time.Minute)
		b.expect("orders", "0:a 1:b")
		w.must(mentions(b.status().Notes, "no new cut", "other is paused"))

		time.Sleep(20 * time.Minute) // The cut is given up.
		b.expect("orders", "")
		if _, err := b.try("failover m --consistent --abandon-source --yes"); err == nil {
			w.must(errors.New("the mirror has gone back to a cut whose input is deleted"))
		}
	})
}

// transferred starts a source with one transfer, and a cluster that does not follow it yet.
func (w *world) transferred() (a, b *cluster) {
	a, b = w.start("a", 1), w.start("b", 1)
	a.create("debits", 1)
	a.create("credits", 1)
	a.transfer("first")
	return a, b
}

func TestFailoversAtTwoCutsAreNotCalledConsistent(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.follow(a)
		b.awaitCut()
		w.must(mentions(b.mirror("failover m debits --no-fence --consistent --abandon-source --yes"), "Within these topics"))
		a.transfer("second")
		b.awaitCut()
		w.must(mentions(b.mirror("failover m --consistent --abandon-source --yes"), "A transaction may be here in some partitions only"))
	})
}

func TestAStandbyOfAStandbyGetsNoCut(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.create("local", 1)
		w.must(b.begin("own", "local", "t").EndTransaction(w.ctx, kgo.TryCommit))
		b.follow(a)
		c := w.start("c", 1)
		c.follow(b)
		w.eventually(func() error { return mentions(c.status().Notes, "is itself a copy at the source") })
		c.refuses("failover m --consistent --abandon-source --yes", "there is no consistent cut")
	})
}

func TestAConsistentFailoverLeavesGroupsThatAreNotCopied(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		a.commit("readers", "debits", 2)
		b.follow(a, "--without groups")
		b.commit("readers", "debits", 0)
		b.awaitCut()
		b.mirror("failover m --consistent --abandon-source --yes")
		w.must(same(b.offsetOf("readers", "debits"), "0@-1"))
	})
}

func TestAConsistentFailoverWaitsForGroupsThatHaveToGoBack(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.splitTransfer(1)
		member := b.client(kgo.ConsumeTopics("debits"), kgo.ConsumerGroup("readers"), kgo.DisableAutoCommit())
		w.poll(member)
		b.refuses("failover m --consistent --abandon-source --yes", "stop them first: readers")
		member.Close()
		b.mirror("failover m --consistent --abandon-source --yes")
		w.must(same(b.offsetOf("readers", "debits"), "1@-1"))
	})
}

func TestWithoutCutsAPauseHoldsUpNoDeletion(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.follow(a, "--without cuts")
		b.mirror("pause m credits")
		a.trim("debits", 2)
		b.expect("debits", "")
	})
}

func TestTheFirstTransactionsOfASourceAreNotSplit(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		for _, topic := range []string{"debits", "credits"} {
			a.create(topic, 1)
			a.write(topic, "plain")
		}
		b.follow(a)
		b.awaitCut()
		b.mirror("pause m credits")
		time.Sleep(time.Second)
		a.transfer("first")
		a.commit("readers", "debits", 2)
		b.expect("debits", "0:plain 1:first")
		b.expectOffset("readers", "debits", "2@-1")
		a.kill()
		output := b.mirror("failover m --consistent --abandon-source --yes")
		w.must(mentions(output, "Each transaction is whole or absent"))
		b.expect("debits", "0:plain")
		b.expect("credits", "0:plain")
		b.expect(savedDebits.FindString(output), "0:first")
		w.must(same(b.offsetOf("readers", "debits"), "none"))
	})
}

func TestAStandbyWithoutTransactionsOfItsOwnGivesNoCut(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.follow(a)
		c := w.start("c", 1)
		c.follow(b)
		w.eventually(func() error { return mentions(c.status().Notes, "is itself a copy at the source") })
		c.refuses("failover m --consistent --abandon-source --yes", "there is no consistent cut")
	})
}

func TestTopicsThatWereOpenedAsTheyWereHaveNoConsistentFailover(t *testing.T) {
	for _, c := range []struct{ first, second, reason string }{
		{"", "", "an earlier failover has opened credits, debits"},
		{"debits", "", "an earlier failover has opened debits"},
		{"--drill", "--drill", "a drill has opened credits, debits"},
		{"debits --drill", "--drill", "a drill has opened debits"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.transferred()
				b.follow(a)
				b.awaitCut()
				b.mirror("failover m --yes --as-is " + c.first)
				b.refuses("failover m --consistent --abandon-source --yes "+c.second, c.reason)
			})
		})
	}
}

func TestAConsistentFailoverIsRepeatedAndMayFollowAPromotion(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("moved", 1)
		b.awaitCut()
		b.awaitCut()
		b.mirror("promote m moved --yes")
		for range 2 {
			w.must(mentions(b.mirror("failover m --consistent --drill --yes"), "Each transaction is whole"))
		}
		b.mirror("discard m --yes")
		for range 2 {
			b.mirror("failover m --consistent --abandon-source --yes")
		}
		b.expect("orders", "0:a 1:b")
	})
}
