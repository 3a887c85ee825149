package mirror

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// flood writes batches of 20 KiB that do not compress.
func (c *cluster) flood(topic string, batches int) {
	c.t.Helper()
	for range batches {
		value := make([]byte, 20<<10)
		_, _ = rand.Read(value) // It never fails.
		c.must(c.producer.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Value: value}).FirstErr())
	}
}

// longestPause runs a command while a producer writes to the source. It returns the longest time for which a
// record has waited, and what the command has printed.
func (c *cluster) longestPause(source *cluster, line string) (longest time.Duration, output string) {
	ended := make(chan string, 1)
	go func() { ended <- fmt.Sprintln(c.try(line)) }()
	for output == "" {
		select {
		case output = <-ended:
		case <-time.After(200 * time.Millisecond):
		}
		began := time.Now()
		c.must(c.send(source.producer, "orders", "x"))
		longest = max(longest, time.Since(began))
	}
	return longest, output
}

func TestAPromotionThatCannotSucceedStopsNoProducer(t *testing.T) {
	for reason, prepare := range map[string]func(a, b *cluster){
		"the source has deleted the topic": func(a, _ *cluster) { a.delete("scratch") },
		"has an open transaction":          func(a, _ *cluster) { a.begin("abandoned", "scratch", "s") },
		"ends at offset": func(a, b *cluster) {
			b.mirror("limit m 1KiB")
			time.Sleep(3 * time.Second)
			a.flood("scratch", 100)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				a.create("scratch", 1)
				a.write("scratch", "s")
				b.expect("scratch", "0:s")
				w.must(mentions(b.mirror("promote m --dry-run --read-only-for 10s"), "Nothing holds up the promotion of 2 topics"))
				prepare(a, b)
				b.refuses("promote m --dry-run --read-only-for 10s", "a promotion would wait", reason)
				pause, output := b.longestPause(a, "promote m --yes --timeout 30s")
				if w.must(mentions(output, "was given up", reason)); pause > 100*time.Millisecond {
					t.Errorf("a record has waited for %v at the source", pause)
				}
			})
		})
	}
}

func TestAPromotionWithoutABudgetSealsNoSourceThatLacksATopic(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("scratch", 1)
		a.write("scratch", "s")
		b.expect("scratch", "0:s")
		a.delete("scratch")
		b.refuses("promote m --dry-run", "has deleted the topic")
		pause, output := b.longestPause(a, "promote m --yes --timeout 30s --no-catch-up")
		if w.must(mentions(output, "has deleted the topic")); pause > 100*time.Millisecond {
			t.Errorf("a record has waited for %v at the source", pause)
		}
	})
}

func TestAPromotionWithoutABudgetOutlastsALongTransaction(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		open := a.begin("long", "orders", "c")
		time.AfterFunc(time.Minute, func() { w.must(open.EndTransaction(w.ctx, kgo.TryCommit)) })
		b.mirror("promote m --yes --no-catch-up")
		b.expect("orders", "0:a 1:b 2:c")
	})
}

func TestAPromotionSealsOnceTheBacklogIsCopied(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("limit m 64KiB")
		time.Sleep(3 * time.Second)
		a.flood("orders", 100)
		ended := make(chan string, 1)
		go func() { ended <- fmt.Sprintln(b.try("promote m --yes --read-only-for 10s")) }()
		time.Sleep(5 * time.Second)
		a.write("orders", "meanwhile")
		w.must(mentions(<-ended, "Promoted 1 topic"))
		w.must(same(len(b.committed("orders")), "103"))
		a.expectSealed("orders")
	})
}

func TestASealEndsWithItsBudget(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		first := a.begin("first", "orders", "c")
		time.AfterFunc(2*time.Second, func() { // It is too young to hold up the seal, and is then abandoned.
			a.begin("second", "orders", "d")
			w.must(first.EndTransaction(w.ctx, kgo.TryCommit))
		})
		pause, output := b.longestPause(a, "promote m --yes --read-only-for 3s")
		w.must(mentions(output, "was given up", "open transaction", "may be read-only for 3s"))
		if pause < 2*time.Second || pause > 10*time.Second {
			t.Errorf("a record has waited for %v at the source, want the budget and the producer's backoff", pause)
		}
	})
}

func TestResumeRefusesWhatNoLongerFollows(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("payments", 1)
		a.write("payments", "p")
		b.expect("payments", "0:p")
		b.mirror("failover m orders --yes --as-is --no-fence")
		b.refuses("resume m orders", "nothing to resume")
		b.mirror("resume m")
		b.mirror("failover m --yes --as-is --no-fence")
		b.refuses("resume m", "has ended")
	})
}
