package imports

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

var orders = topicPartition{"orders", 0}

func clusterOf(t *testing.T, b *chroniktest.Broker) *cluster {
	return newCluster(b.Client(t), "the cluster")
}

// copyAt returns a copied batch with records at some offsets and room for others.
func copyAt(t *testing.T, offsets ...protocol.Offset) batch.Batch {
	t.Helper()
	first, last := offsets[0], offsets[len(offsets)-1]
	all, keep := make([]batch.Record, last-first+1), make([]bool, last-first+1)
	for i := range all {
		at := first + protocol.Offset(i)
		all[i] = batch.Record{Timestamp: 1000, Key: []byte(fmt.Sprint(at % 500)), Value: []byte(fmt.Sprint(at))}
		keep[i] = slices.Contains(offsets, at)
	}
	b, err := batch.Build(batch.Options{BaseOffset: first, Codec: batch.Gzip}, all...).Retain(keep, batch.NoHorizon)
	if err != nil {
		t.Fatal(err)
	}
	return b.Copied()
}

// holesAround returns the batches of a copy with holes at the start, in the middle, within batches and at the
// end.
func holesAround(t *testing.T) []batch.Batch {
	t.Helper()
	var all []batch.Batch
	for _, part := range []struct {
		from, until protocol.Offset
		then        []protocol.Offset
	}{{0, 100, []protocol.Offset{100, 103, 109}}, {110, 500, []protocol.Offset{500, 501}}, {502, 1000, nil}} {
		var err error
		if all, err = rules.AppendFillers(all, part.from, part.until); err != nil {
			t.Fatal(err)
		}
		if part.then != nil {
			all = append(all, copyAt(t, part.then...))
		}
	}
	return all
}

// bounded returns a context that ends with the test, or after an hour of virtual time: the deadline against hangs.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)
	return ctx
}

// readAll returns the offsets of the records that a consumer gets, up to the one that is written now.
func readAll(t *testing.T, b *chroniktest.Broker) (offsets []int64, last int64) {
	t.Helper()
	client := b.Client(t, kgo.ConsumeTopics(orders.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer client.Close()
	ctx := bounded(t)
	written := &kgo.Record{Topic: orders.topic, Key: []byte("last"), Value: []byte("last")}
	if err := client.ProduceSync(ctx, written).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		for _, r := range fetches.Records() {
			if r.Offset == written.Offset {
				return offsets, r.Offset
			}
			if string(r.Key) != "last" {
				offsets = append(offsets, r.Offset)
			}
		}
	}
}

// Followers, nodes that come back, those that have missed everything, and compaction take the holes of a copy
// as they take their own: consumers read across them, and the next record gets the next offset.
func TestHolesOfACopyAreLikeThoseOfCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, orders.topic))
		b.Kill(3) // it misses everything
		c := clusterOf(t, b)
		if err := c.write(bounded(t), orders, holesAround(t)); err != nil {
			t.Fatal(err)
		}
		want := []int64{100, 103, 109, 500, 501}
		check := func(when string, want []int64, next int64) {
			t.Helper()
			if got, last := readAll(t, b); !slices.Equal(got, want) || last != next {
				t.Fatalf("%s: got %v and then %d, want %v and %d", when, got, last, want, next)
			}
		}
		check("at first", want, 1000)
		b.Restart(3)
		b.Kill(1)
		check("from followers", want, 1001)
		b.Restart(1)
		b.Restart(1, 2, 3)
		check("after a restart of all", want, 1002)

		compact := []kadm.AlterConfig{
			{Name: "cleanup.policy", Value: new("compact")}, {Name: "min.cleanable.dirty.ratio", Value: new("0.01")},
			{Name: "segment.ms", Value: new("1000")},
		}
		if _, err := c.admin.AlterTopicConfigs(bounded(t), compact, orders.topic); err != nil {
			t.Fatal(err)
		}
		newer := &kgo.Record{Topic: orders.topic, Key: []byte("103"), Value: []byte("newer")}
		if err := c.client.ProduceSync(bounded(t), newer).FirstErr(); err != nil {
			t.Fatal(err)
		}
		for next := int64(1004); ; next++ { // each record begins a segment
			time.Sleep(time.Minute)
			got, last := readAll(t, b)
			if last != next {
				t.Fatalf("got offset %d, want %d", last, next)
			}
			if slices.Equal(got, []int64{100, 109, 500, 501, 1003}) {
				break
			}
			if next > 1100 {
				t.Fatalf("got %v after an hour of compaction", got)
			}
		}
	})
}

// However often a copy is interrupted, and whatever happens to the leader, it ends equal, and each record is
// there once.
func TestAnInterruptedCopyEndsEqual(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, orders.topic))
		target := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, orders.topic))
		from, to := clusterOf(t, source), clusterOf(t, target)
		for i := range 200 {
			r := &kgo.Record{Topic: orders.topic, Value: fmt.Appendf(nil, "%01000d", i)}
			if err := from.client.ProduceSync(bounded(t), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		c := copier{from: from, to: to, copied: func(int64) {}}
		for i := range 30 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*time.Millisecond)
			_ = c.copy(ctx, orders, protocol.Offset(10+5*i)) // most of them are interrupted
			cancel()
			if i%10 == 5 {
				target.Restart(int32(i/10 + 1))
				source.Restart(int32(i/10 + 1))
			}
		}
		if err := c.copy(bounded(t), orders, 200); err != nil {
			t.Fatal(err)
		}
		comparison := &rules.Comparison{
			Source: from.logReader(bounded(t), orders, 0, 200), Copy: to.logReader(bounded(t), orders, 0, 200),
		}
		if err := comparison.Run(); err != nil || comparison.Equal != 200 {
			t.Errorf("got %d equal records, %v, want 200", comparison.Equal, err)
		}
		if end, err := to.offset(bounded(t), orders, requests.LogEnd); err != nil || end != 200 {
			t.Errorf("the copy ends at %d, %v, want 200", end, err)
		}
	})
}
