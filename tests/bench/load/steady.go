//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// keptEvery says which records go to the topic with the long retention: one in so many.
const keptEvery = 100

// steady floods two new topics and consumes the first. The producer pauses while the consumer is more than
// t.mib behind, so the rate is one that both sustain. It fails unless the consumer gets every record.
func steady(t task) (any, error) {
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	// A broker that stalls loses throughput; a timeout would add retries to its load.
	options = append(append(options, floodBuffers...), kgo.RequestTimeoutOverhead(time.Minute))
	filler, err := t.client(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		return nil, err
	}
	defer filler.Close()
	producer, err := t.client(options...)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	consumer, err := t.client(t.fromStart(), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+deadline)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var read atomic.Int64
	go func() { fail(follow(ctx, consumer, t.partitions, &read)) }()
	awaitRead := func(records int64) {
		for read.Load() < records && ctx.Err() == nil {
			time.Sleep(paceStep)
		}
	}
	acked := func(_ *kgo.Record, err error) {
		if err != nil {
			fail(fmt.Errorf("produce: %w", err))
		}
	}
	values, maxLag := t.values(), int64(t.mib)<<20/int64(t.record)
	begun, sent := time.Now(), int64(0)
	for partition := range t.fillOrder {
		filler.Produce(ctx, &kgo.Record{Partition: partition, Value: values[0]}, acked)
		sent++
		awaitRead(sent - maxLag)
	}
	for time.Since(begun) < t.duration && ctx.Err() == nil {
		for range keptEvery - 1 {
			producer.Produce(ctx, &kgo.Record{Value: values[sent%int64(len(values))]}, acked)
			sent++
		}
		producer.Produce(ctx, &kgo.Record{Topic: t.keptTopic, Value: values[0]}, acked)
		awaitRead(sent - maxLag)
	}
	err = producer.Flush(ctx)
	awaitRead(sent)
	return nil, errors.Join(context.Cause(ctx), err)
}

// fillOrder yields the partition of each record that fills the topic up to its retention, in runs that make
// large batches. Each partition first gets another fraction of a segment. Without that, all partitions would
// roll and delete their segments at the same moment, which those of a long-running topic do not.
func (t task) fillOrder(yield func(partition int32) bool) {
	const runRecords = 128
	for p := range t.partitions {
		for range p * (t.segment / t.record) / t.partitions {
			if !yield(int32(p)) {
				return
			}
		}
	}
	for left := t.retention / t.record; left > 0; left -= runRecords {
		run := min(left, runRecords)
		for i := range run * t.partitions {
			if !yield(int32(i / run)) {
				return
			}
		}
	}
}

// follow consumes from offset 0 and counts the records, until a fetch fails or an offset is missing.
func follow(ctx context.Context, consumer *kgo.Client, partitions int, read *atomic.Int64) error {
	next := make([]int64, partitions)
	for {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); errors.Is(err, kerr.OffsetOutOfRange) {
			return fmt.Errorf("the consumer fell behind retention: %w", err)
		} else if err != nil {
			return fmt.Errorf("consume: %w", err)
		}
		for r := range fetches.RecordsAll() {
			if r.Offset != next[r.Partition] {
				return fmt.Errorf("consume partition %d: got offset %d, want %d", r.Partition, r.Offset,
					next[r.Partition])
			}
			next[r.Partition]++
		}
		read.Add(int64(fetches.NumRecords()))
	}
}
