package mirror

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
)

// spans returns the ranges between pairs of offsets.
func spans(bounds ...int64) finished.Ranges {
	var list []finished.Range
	for i := 0; i < len(bounds); i += 2 {
		list = append(list, finished.Range{Start: bounds[i], End: bounds[i+1]})
	}
	return finished.Of(list...)
}

// tryFinish sets the state of the share group workers in orders-0.
func (c *cluster) tryFinish(start int64, ranges finished.Ranges) error {
	at := requests.GroupOffset{Topic: requests.Topic{Name: "orders"}, Offset: start, Finished: ranges}
	response, err := c.producer.Request(c.ctx, requests.CommitOffsets("workers", true, []requests.GroupOffset{at}))
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(requests.CommitErrorCode(response))
}

func (c *cluster) finish(start int64, ranges finished.Ranges) {
	c.t.Helper()
	c.eventually(func() error { return c.tryFinish(start, ranges) }) // The coordinator may still be loading.
}

func (c *cluster) shareState() (at requests.GroupOffset, err error) {
	known := requests.Known{}
	response, err := c.producer.Request(c.ctx, known.FetchOffsets(true, false, "workers"))
	for _, group := range known.FetchedOffsets(response, "workers") {
		for _, at = range group.Offsets {
			return at, kerr.ErrorForCode(at.ErrorCode)
		}
	}
	return at, errors.Join(err, errors.New("the group has no state"))
}

func (c *cluster) expectFinished(start int64, want finished.Ranges) {
	c.t.Helper()
	c.eventually(func() error {
		at, err := c.shareState()
		if got := at.Finished.List(); err == nil && (at.Offset != start || at.Finished != want) {
			err = fmt.Errorf("got start %d and %d ranges from %v", at.Offset, len(got), got[:min(len(got), 5)])
		}
		return err
	})
}

// useQueues raises the format of the metadata, after which cuts and drills have finished ranges.
func (c *cluster) useQueues() { c.create("queue", 1, "queue.groups=others") }

// pairWithJobs is pair with six records in orders, and a standby that stores finished ranges.
func (w *world) pairWithJobs(flags ...string) (a, b *cluster) {
	a, b = w.pair(flags...)
	b.useQueues()
	a.write("orders", "c", "d", "e", "f")
	b.expect("orders", "0:a 1:b 2:c 3:d 4:e 5:f")
	return a, b
}

func (c *cluster) expectJobs(want string) {
	c.t.Helper()
	worker := c.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
	var got []*kgo.Record
	c.eventually(func() error {
		got = append(got, c.poll(worker)...)
		return same(listed(got), want)
	})
}

func TestFinishedJobsAreNotDeliveredAfterASwitch(t *testing.T) {
	for _, command := range []string{"promote m --yes", "failover m --yes --abandon-source"} {
		runAlone(t, func(w *world) {
			a, b := w.pairWithJobs()
			a.setStart("workers", "orders", 0)
			worker := a.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
			records := worker.PollFetches(w.ctx).Records()
			for i, status := range []kgo.AckStatus{
				kgo.AckAccept, kgo.AckRelease, kgo.AckAccept, kgo.AckReject, kgo.AckRelease, kgo.AckAccept,
			} {
				records[i].Ack(status)
			}
			w.must(worker.FlushAcks(w.ctx))
			worker.Close()
			b.expectFinished(1, spans(2, 4, 5, 6))
			b.awaitCut()
			b.mirror(command)
			b.expectJobs("1:b 4:e")
		})
	}
}

func TestAScheduledJobIsAllThatAQueueHasLeftAfterAPromotion(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1, "queue.groups=workers")
		due := time.Now().Add(2 * time.Minute)
		w.must(a.producer.ProduceSync(w.ctx, &kgo.Record{Topic: "orders", Value: []byte("later"), Headers: []kgo.RecordHeader{
			{Key: "chronik.deliver.at", Value: fmt.Append(nil, due.UnixMilli())},
		}}).FirstErr())
		a.write("orders", "b", "c")
		b.follow(a)
		a.expectJobs("1:b 2:c")
		b.expectFinished(0, spans(1, 3))
		b.mirror("promote m --yes")
		worker := b.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
		time.Sleep(10 * time.Second)
		w.must(same(listed(w.poll(worker)), ""))
		time.Sleep(time.Until(due))
		w.must(same(listed(w.poll(worker)), "0:later"))
	})
}

func TestFinishedRangesFollowTheSourceBothWays(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		for _, state := range []struct {
			start  int64
			ranges finished.Ranges
		}{
			{0, spans(1, 2)}, {0, spans(1, 2, 4, 6)}, {2, spans(3, 6)}, {2, spans(4, 5)}, {2, ""}, {1, spans(1, 3, 5, 6)},
		} {
			a.finish(state.start, state.ranges)
			b.expectFinished(state.start, state.ranges)
		}
		if err := a.tryFinish(0, spans(5, 7)); !errors.Is(err, kerr.OffsetOutOfRange) {
			t.Errorf("got %v for ranges beyond the end of the log", err)
		}
		b.mirror("promote m --yes")
		b.expectJobs("3:d 4:e")
	})
}

func TestFinishedRangesWaitForTheirOutputUnlessTheyShrink(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		a.create("invoices", 1)
		a.write("invoices", "i")
		b.expect("invoices", "0:i")
		a.finish(0, spans(1, 3))
		b.expectFinished(0, spans(1, 3))
		b.mirror("limit m 16KiB")
		time.Sleep(3 * time.Second)
		a.flood("invoices", 200)
		a.finish(0, spans(2, 3, 4, 6))
		time.Sleep(20 * time.Second)
		b.expectFinished(0, spans(2, 3))
		b.mirror("limit m unlimited")
		time.Sleep(time.Minute) // The fetcher may still wait for what it has read beyond the limit.
		b.expectFinished(0, spans(2, 3, 4, 6))
	})
}

func TestFinishedRangesEndWithALaggingCopy(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		b.mirror("limit m 16KiB")
		time.Sleep(3 * time.Second)
		a.flood("orders", 200)
		a.finish(0, spans(1, 206))
		time.Sleep(7 * time.Second)
		b.mirror("failover m --yes --as-is --abandon-source")
		ends, err := b.admin.ListEndOffsets(w.ctx, "orders")
		w.must(err)
		end := ends["orders"][0].Offset
		if at, _ := b.shareState(); end >= 206 || at.Finished.From(end) != "" {
			t.Errorf("got the ranges %v, and a copy that ends at %d", at.Finished.List(), end)
		}
	})
}

// The output of a job that was finished after the cut is removed, so the job has to run again.
func TestFinishedRangesGoBackToTheCut(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		a.create("invoices", 1)
		a.finish(0, spans(1, 3))
		b.expectFinished(0, spans(1, 3))
		b.awaitCut()
		b.mirror("pause m invoices")
		time.Sleep(time.Second)
		a.write("orders", "g")
		a.finish(0, spans(1, 4, 6, 7))
		b.expectFinished(0, spans(1, 4, 6, 7))
		a.kill()
		b.mirror("failover m --yes")
		b.write("orders", "x")
		b.expectJobs("0:a 3:d 4:e 5:f 6:x")
	})
}

func TestADiscardTakesBackFinishedRanges(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		a.finish(0, spans(1, 3))
		b.expectFinished(0, spans(1, 3))
		b.mirror("failover m --drill --yes")
		a.kill()
		b.write("orders", "x")
		b.finish(0, spans(1, 7))
		b.mirror("discard m --yes")
		b.expectFinished(0, spans(1, 3))
	})
}

func TestADiscardKeepsTheFinishedRangesOfTheCut(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithJobs()
		a.finish(0, spans(1, 3))
		b.expectFinished(0, spans(1, 3))
		b.awaitCut()
		a.kill()
		b.mirror("failover m --consistent --drill --yes")
		b.finish(0, spans(1, 6))
		b.mirror("discard m --yes")
		b.expectFinished(0, spans(1, 3))
	})
}

// The previous release could not read such a cut or drill.
func TestACutHasNoFinishedRangesBeforeTheFirstQueue(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.finish(0, spans(1, 2))
		b.expectFinished(0, spans(1, 2))
		b.awaitCut()
		a.kill()
		w.must(mentions(b.mirror("failover m --consistent --drill --yes"), "workers"))
		w.must(mentions(b.mirror("discard m --yes"), "workers"))
		b.expectFinished(0, "")
	})
}

func TestMoreRangesThanOneWriteTakesAreCopied(t *testing.T) {
	run(t, func(w *world) {
		const offsets = 330_000
		a, b := w.pair()
		b.useQueues()
		records := make([]*kgo.Record, offsets)
		for i := range records {
			records[i] = &kgo.Record{Topic: "orders"}
		}
		w.must(a.producer.ProduceSync(w.ctx, records...).FirstErr())
		var list []finished.Range
		for random, at := rand.New(rand.NewPCG(1, 2)), int64(1); at < offsets-4; {
			list = append(list, finished.Range{Start: at, End: at + 1 + random.Int64N(2)})
			at = list[len(list)-1].End + 1 + random.Int64N(2)
		}
		all := finished.Of(list...)
		a.finish(0, all)
		b.expectFinished(0, all)
		b.awaitCut()
		b.mirror("failover m --yes --abandon-source")
		b.expectFinished(0, all)
	})
}
