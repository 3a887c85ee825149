//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
)

// shareGroup is a set of share consumers, each of which acknowledges its records and waits for the response.
type shareGroup struct {
	consumers  []*shareConsumer
	done       atomic.Int64 // records that are acknowledged
	mu         sync.Mutex
	ackedBatch []ackedBatch
}

// ackedBatch holds records that were acknowledged in one request.
type ackedBatch struct {
	acquiredRange
	at time.Time
}

// recordID identifies a record by partition and offset.
type recordID struct {
	partition int32
	offset    int64
}

// share consumes a new topic through a share group: first a backlog, then records at a fixed rate. A record's
// latency counts from its scheduled time until the response to its acknowledgement.
func share(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+paceWarmUp+deadline)
	defer cancel()
	t.spread = true
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	producer, err := t.client(append(options, kgo.ProducerLinger(0), kgo.MaxBufferedRecords(floodRecords))...)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	c, err := t.shareGroup(ctx, producer)
	if err != nil {
		return nil, err
	}
	defer c.close()
	// The first time is not counted: a broker creates topics and reads state, and consumers get the memory for
	// what they receive.
	result := bench.ShareResult{Records: t.mib << 20 / t.record}
	if _, err := t.drainBacklog(ctx, producer, c, result.Records); err != nil {
		return nil, err
	}
	if result.Seconds, err = t.drainBacklog(ctx, producer, c, result.Records); err != nil {
		return nil, err
	}
	result.Failed, result.Latency, err = t.paced(ctx, producer, c)
	return result, err
}

// shareGroup creates the group and the sessions of its consumers, all on one broker.
func (t task) shareGroup(ctx context.Context, client *kgo.Client) (*shareGroup, error) {
	at, err := t.topicMetadata(ctx, client)
	if err != nil {
		return nil, err
	}
	if err := createShareGroup(ctx, client, t.topic, t.topic, t.partitions); err != nil {
		return nil, err
	}
	c := &shareGroup{}
	all := make([]int32, t.partitions)
	for p := range all {
		all[p] = int32(p)
	}
	for range t.connections {
		one, err := newShareConsumer(at.leaders[0], t.topic, at.topic, all)
		if err != nil {
			c.close()
			return nil, err
		}
		c.consumers = append(c.consumers, one)
	}
	return c, nil
}

func (c *shareGroup) close() {
	for _, one := range c.consumers {
		_ = one.Close() // it has all answers
	}
}

// drainBacklog produces count records and then starts the consumers. It returns the seconds until they have
// acknowledged all of them.
func (t task) drainBacklog(
	ctx context.Context, producer *kgo.Client, c *shareGroup, count int,
) (float64, error) {
	random, records := randomValues(t.record), make([]*kgo.Record, count)
	for i := range records {
		records[i] = &kgo.Record{Value: random[i%len(random)]}
	}
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return 0, fmt.Errorf("produce: %w", err)
	}
	begun := time.Now()
	if err := c.work(ctx, c.done.Load()+int64(count)); err != nil {
		return 0, err
	}
	last := begun
	for _, one := range c.ackedBatch {
		if one.at.After(last) {
			last = one.at
		}
	}
	return last.Sub(begun).Seconds(), nil
}

// work runs all consumers until the number of acknowledged records reaches until.
func (c *shareGroup) work(ctx context.Context, until int64) error {
	errs := make([]error, len(c.consumers))
	var all sync.WaitGroup
	c.ackedBatch = c.ackedBatch[:0]
	for i, one := range c.consumers {
		all.Go(func() {
			for c.done.Load() < until && errs[i] == nil {
				if errs[i] = ctx.Err(); errs[i] == nil {
					errs[i] = c.step(one)
				}
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// step is one fetch of a consumer, and its acknowledgement.
func (c *shareGroup) step(w *shareConsumer) error {
	all, err := w.fetch()
	if err != nil || len(all) == 0 {
		return err
	}
	if err := w.acknowledge(all); err != nil {
		return err
	}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, one := range all {
		c.done.Add(one.last - one.first + 1)
		c.ackedBatch = append(c.ackedBatch, ackedBatch{one, now})
	}
	return nil
}

// paced sends records at a fixed rate to consumers that are waiting for them.
func (t task) paced(ctx context.Context, producer *kgo.Client, c *shareGroup) (int, bench.Latency, error) {
	total := int(t.rate * (t.duration + paceWarmUp).Seconds())
	ended := make(chan error, 1)
	go func() { ended <- c.work(ctx, c.done.Load()+int64(total)) }()
	var mu sync.Mutex
	dues := make(map[recordID]time.Duration, total)
	begun := time.Now()
	failed, err := t.send(ctx, producer, begun, total, func(r *kgo.Record) {
		mu.Lock()
		defer mu.Unlock()
		dues[recordID{r.Partition, r.Offset}] = dueOf(r)
	})
	if err != nil || failed > 0 {
		return failed, bench.Latency{}, err
	}
	if err := <-ended; err != nil {
		return 0, bench.Latency{}, err
	}
	took := make([]time.Duration, 0, total)
	for _, one := range c.ackedBatch {
		for offset := one.first; offset <= one.last; offset++ {
			if due := dues[recordID{one.partition, offset}]; due >= paceWarmUp {
				took = append(took, one.at.Sub(begun)-due)
			}
		}
	}
	return 0, bench.Spread(took), nil
}
