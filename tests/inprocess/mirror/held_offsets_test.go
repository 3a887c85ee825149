package mirror

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// slowOutput returns a pair whose link needs minutes for the invoices that the source has.
func (w *world) slowOutput() (a, b *cluster) {
	a, b = w.pair()
	a.create("invoices", 1)
	a.write("invoices", "i")
	a.commit("billing", "orders", 1)
	b.expect("invoices", "0:i")
	b.expectOffset("billing", "orders", "1@-1")
	b.mirror("limit m 16KiB")
	time.Sleep(3 * time.Second)
	a.flood("invoices", 200)
	a.commit("billing", "orders", 2)
	return a, b
}

func TestAnOffsetWaitsForTheRecordsFromBeforeItsCommit(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.slowOutput()
		a.commit("new", "orders", 2)
		time.Sleep(20 * time.Second)
		w.must(same([]string{b.offsetOf("billing", "orders"), b.offsetOf("new", "orders")}, "[1@-1 0@-1]"))
		w.must(mentions(b.status().Notes, "wait for the records of invoices-0"))
		b.refuses("promote m --yes --timeout 5s", "was given up")
		w.must(same(b.offsetOf("billing", "orders"), "1@-1"))

		a.commit("billing", "orders", 0)
		b.expectOffset("billing", "orders", "0@-1")
		a.commit("billing", "orders", 2)
		b.mirror("limit m unlimited")
		time.Sleep(time.Minute) // The fetcher may still wait for what it has read beyond the limit.
		b.expectOffset("billing", "orders", "2@-1")
	})
}

func TestOffsetsAdvanceUnderASteadyLag(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("invoices", 1)
		a.write("invoices", "i")
		b.expect("invoices", "0:i")
		b.mirror("limit m 64KiB")
		time.Sleep(3 * time.Second)
		a.flood("invoices", 60)
		a.commit("billing", "orders", 2)
		for range 60 { // This is as much as the link carries, so the copy is never current.
			a.flood("invoices", 3)
			time.Sleep(time.Second)
		}
		w.must(same(b.offsetOf("billing", "orders"), "2@-1"))
	})
}

func TestAPromotionOfTheInputDoesNotWaitForOtherTopics(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.slowOutput()
		b.mirror("promote m orders --yes")
		w.must(same(b.offsetOf("billing", "orders"), "2@-1"))
	})
}

func TestAPausedPartitionIsNamedAndHoldsBackNoOffset(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.slowOutput()
		b.mirror("pause m invoices")
		b.expectOffset("billing", "orders", "2@-1")
		time.Sleep(10 * time.Second)
		w.must(mentions(b.mirror("failover m --yes --as-is --no-fence"), "may be ahead of their output: invoices-0"))
	})
}

func TestAnOpenTransactionHoldsBackOffsetsOnlyForAMoment(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		open := a.begin("long", "orders", "c")
		a.commit("readers", "orders", 2)
		time.Sleep(10 * time.Second)
		w.must(same(b.offsetOf("readers", "orders"), "2@-1"))
		w.must(open.EndTransaction(w.ctx, kgo.TryAbort))
	})
}
