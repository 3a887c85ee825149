//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
)

const (
	// paceWarmUp is the initial part of a run whose latencies are discarded.
	paceWarmUp = 2 * time.Second
	// paceGrace is how long the last records may take to arrive.
	paceGrace = 20 * time.Second
	// paceStep is the longest that the sender sleeps; records that became due meanwhile are sent together.
	paceStep = time.Millisecond
)

// pace produces on a fixed schedule (open loop) and consumes in the same process. A record's latency counts
// from its scheduled time, so a stall shows in every record that it delays.
func pace(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+paceWarmUp+deadline)
	defer cancel()
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	options = append(options, kgo.ProducerLinger(0), kgo.MaxBufferedRecords(floodRecords))
	producer, err := t.client(options...)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	consumer, err := t.client(t.fromStart())
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	if err := producer.Ping(ctx); err != nil {
		return nil, err
	}
	total := int(t.rate * (t.duration + paceWarmUp).Seconds())
	begun := time.Now()
	received := make(chan receiveStats, 1)
	go func() { received <- receive(ctx, consumer, begun, total) }()
	failures, err := t.send(ctx, producer, begun, total, func(*kgo.Record) {})
	if err != nil {
		return nil, err
	}
	timer := time.AfterFunc(paceGrace, cancel)
	defer timer.Stop()
	got := <-received
	if got.err != nil {
		return nil, got.err
	}
	return bench.FixedRateResult{
		Sent: total, Lost: total - got.records, Failed: failures,
		Seconds: t.duration.Seconds(), Latency: bench.Spread(got.took),
	}, nil
}

// paceAcknowledged is like pace without a consumer: the latency of a record ends with its acknowledgement.
func paceAcknowledged(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+paceWarmUp+deadline)
	defer cancel()
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	producer, err := t.client(append(options, kgo.ProducerLinger(0), kgo.MaxBufferedRecords(floodRecords))...)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	var mu sync.Mutex
	total := int(t.rate * (t.duration + paceWarmUp).Seconds())
	took, begun := make([]time.Duration, 0, total), time.Now()
	failures, err := t.send(ctx, producer, begun, total, func(r *kgo.Record) {
		mu.Lock()
		defer mu.Unlock()
		if due := dueOf(r); due >= paceWarmUp {
			took = append(took, time.Since(begun)-due)
		}
	})
	if err != nil {
		return nil, err
	}
	if failures > 0 {
		return nil, fmt.Errorf("%d of %d records were refused", failures, total)
	}
	return bench.FixedRateResult{Sent: total, Seconds: t.duration.Seconds(), Latency: bench.Spread(took)}, nil
}

// fromStart reads all partitions of the topic, which is a new one.
func (t task) fromStart() kgo.Opt {
	from := map[int32]kgo.Offset{}
	for p := range t.partitions {
		from[int32(p)] = kgo.NewOffset().AtStart()
	}
	return kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{t.topic: from})
}

// send produces records that contain their scheduled time, and passes the acknowledged ones to the callback.
// It waits for all responses and returns the number of failed records.
func (t task) send(
	ctx context.Context, client *kgo.Client, begun time.Time, total int, written func(*kgo.Record),
) (int, error) {
	random := randomValues(t.record)
	var failed atomic.Int64
	interval := float64(time.Second) / t.rate
	for i := 0; i < total; {
		now := time.Since(begun)
		due := time.Duration(float64(i) * interval)
		if due > now {
			time.Sleep(min(due-now, paceStep))
			continue
		}
		value := append([]byte(nil), random[i%len(random)]...)
		binary.BigEndian.PutUint64(value, uint64(due))
		client.Produce(ctx, &kgo.Record{Value: value}, func(r *kgo.Record, err error) {
			if err != nil {
				failed.Add(1)
				return
			}
			written(r)
		})
		i++
	}
	if err := client.Flush(ctx); err != nil {
		return 0, fmt.Errorf("produce: %w", err)
	}
	return int(failed.Load()), nil
}

type receiveStats struct {
	took    []time.Duration // of what was due after the warm-up
	records int
	err     error
}

// receive receives until all records have come or the context ends.
func receive(ctx context.Context, client *kgo.Client, begun time.Time, total int) receiveStats {
	got := receiveStats{took: make([]time.Duration, 0, total)}
	for got.records < total && ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		for _, e := range fetches.Errors() {
			if ctx.Err() == nil {
				got.err = fmt.Errorf("fetch %s-%d: %w", e.Topic, e.Partition, e.Err)
				return got
			}
		}
		now := time.Since(begun)
		fetches.EachRecord(func(r *kgo.Record) {
			got.records++
			if due := dueOf(r); due >= paceWarmUp {
				got.took = append(got.took, now-due)
			}
		})
	}
	return got
}

// dueOf returns the scheduled time that send wrote into r.
func dueOf(r *kgo.Record) time.Duration { return time.Duration(binary.BigEndian.Uint64(r.Value)) }
