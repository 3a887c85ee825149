//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
)

// phases floods a new topic for each duration that it reads from standard input, and prints a result after
// each. Its clients stay connected in between, so the harness can look at the broker before and after a flood
// without counting their start.
func phases(t task) (any, error) {
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	f, err := newFlooder(t, fail)
	if err != nil {
		return nil, err
	}
	defer f.close()
	if t.lagMiB > 0 {
		consumer, err := t.client(t.fromStart(), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
		if err != nil {
			return nil, err
		}
		defer consumer.Close()
		go func() { fail(follow(ctx, consumer, t.partitions, &f.read)) }()
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		duration, err := time.ParseDuration(lines.Text())
		if err != nil {
			return nil, err
		}
		overdue := time.AfterFunc(duration+deadline, func() { fail(context.DeadlineExceeded) })
		until := time.Now().Add(duration)
		moved, err := f.flood(ctx, func() bool { return time.Now().Before(until) })
		if overdue.Stop(); err != nil {
			return nil, err
		}
		if err := bench.Print(moved); err != nil {
			return nil, err
		}
	}
	return nil, lines.Err()
}

// behind reads a topic from its start while it floods another.
func behind(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	f, err := newFlooder(t, fail)
	if err != nil {
		return nil, err
	}
	defer f.close()
	var result bench.BehindResult
	var done atomic.Bool
	var consumer sync.WaitGroup
	consumer.Go(func() {
		defer done.Store(true)
		old, begun := t, time.Now()
		old.topic = t.keptTopic
		if err := consumeOnce(ctx, old, &result.Consumed); err != nil {
			fail(err)
		}
		result.Consumed.Seconds = time.Since(begun).Seconds()
	})
	result.Produced, err = f.flood(ctx, func() bool { return !done.Load() })
	consumer.Wait()
	return result, err
}

// flooder has producers that together buffer as much as one flood.
type flooder struct {
	task      task
	producers []*kgo.Client
	fail      context.CancelCauseFunc

	sent, read atomic.Int64 // since the start
}

func newFlooder(t task, fail context.CancelCauseFunc) (*flooder, error) {
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	f := &flooder{task: t, fail: fail}
	// A broker that stalls loses throughput; a timeout would add retries to its load.
	options = append(options, kgo.MaxBufferedBytes(floodBytes/t.connections),
		kgo.MaxBufferedRecords(floodRecords), kgo.RequestTimeoutOverhead(time.Minute))
	for range t.connections {
		producer, err := t.client(options...)
		if err != nil {
			f.close()
			return nil, err
		}
		f.producers = append(f.producers, producer)
	}
	return f, nil
}

func (f *flooder) close() {
	for _, producer := range f.producers {
		producer.Close()
	}
}

// flood produces while more reports true. It returns when all records are acknowledged, and consumed if there
// is a consumer.
func (f *flooder) flood(ctx context.Context, more func() bool) (bench.Throughput, error) {
	begun, sent := time.Now(), f.sent.Load()
	var all sync.WaitGroup
	for i, producer := range f.producers {
		all.Go(func() { f.produce(ctx, producer, rand.New(rand.NewPCG(uint64(sent), uint64(i))), more) })
	}
	all.Wait()
	f.awaitConsumer(ctx, 0)
	records := f.sent.Load() - sent
	return bench.Throughput{
		Records: records, Bytes: records * int64(f.task.record), Seconds: time.Since(begun).Seconds(),
	}, context.Cause(ctx)
}

func (f *flooder) produce(ctx context.Context, producer *kgo.Client, random *rand.Rand, more func() bool) {
	acked := func(_ *kgo.Record, err error) {
		if err != nil {
			f.fail(fmt.Errorf("produce: %w", err))
		}
	}
	values, maxLag := f.task.values(), int64(f.task.lagMiB)<<20/int64(f.task.record)
	for more() && ctx.Err() == nil {
		for _, value := range values {
			r := &kgo.Record{Value: value}
			if f.task.keys > 0 {
				r.Key = strconv.AppendInt(nil, int64(random.IntN(f.task.keys)), 10)
			}
			producer.Produce(ctx, r, acked)
		}
		f.sent.Add(int64(len(values)))
		f.awaitConsumer(ctx, maxLag)
	}
	acked(nil, producer.Flush(ctx))
}

// awaitConsumer waits until the consumer, if there is one, is at most so many records behind.
func (f *flooder) awaitConsumer(ctx context.Context, records int64) {
	for f.task.lagMiB > 0 && f.sent.Load()-f.read.Load() > records && ctx.Err() == nil {
		time.Sleep(paceStep)
	}
}
