//go:build linux

package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
)

// A flood buffers enough records that the broker never waits for the client.
const (
	floodBytes   = 64 << 20
	floodRecords = 1 << 20
)

var floodBuffers = []kgo.Opt{kgo.MaxBufferedBytes(floodBytes), kgo.MaxBufferedRecords(floodRecords)}

// producer returns the producer options that the flags select. All others keep franz-go's defaults.
func (t task) producer() ([]kgo.Opt, error) {
	options := []kgo.Opt{kgo.DefaultProduceTopic(t.topic)}
	switch t.acks {
	case "all":
	case "1":
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	default:
		return nil, fmt.Errorf("acks: got %q, want all or 1", t.acks)
	}
	switch t.compression {
	case "none":
		options = append(options, kgo.ProducerBatchCompression(kgo.NoCompression()))
	case "lz4":
		options = append(options, kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	default:
		return nil, fmt.Errorf("compression: got %q, want none or lz4", t.compression)
	}
	if t.spread {
		options = append(options, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	}
	if t.batch > 0 {
		options = append(options, kgo.ProducerBatchMaxBytes(int32(t.batch)))
	}
	return options, nil
}

// flood produces as fast as the broker accepts for the task's duration, and waits for the outstanding
// records.
func flood(t task) (any, error) {
	options, err := t.producer()
	if err != nil {
		return nil, err
	}
	client, err := t.client(append(options, floodBuffers...)...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+deadline)
	defer cancel()
	if err := client.Ping(ctx); err != nil {
		return nil, err
	}
	values := t.values()
	var acked atomic.Int64
	var failed atomic.Pointer[error]
	received := func(_ *kgo.Record, err error) {
		if err != nil {
			failed.Store(&err)
			return
		}
		acked.Add(1)
	}
	begun := time.Now()
	for i := 0; time.Since(begun) < t.duration; i++ {
		client.Produce(ctx, &kgo.Record{Value: values[i%len(values)]}, received)
	}
	if err := client.Flush(ctx); err != nil {
		return nil, err
	}
	if err := failed.Load(); err != nil {
		return nil, fmt.Errorf("produce: %w", *err)
	}
	return bench.Throughput{
		Records: acked.Load(), Bytes: acked.Load() * int64(t.record), Seconds: time.Since(begun).Seconds(),
	}, nil
}

// values returns the record values. They are random, or compressible to about half if compression is on.
func (t task) values() [][]byte {
	values := randomValues(t.record)
	if t.compression == "none" {
		return values
	}
	for _, value := range values {
		for i := range value {
			value[i] = 'a' + value[i]&0xf
		}
	}
	return values
}
