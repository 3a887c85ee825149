//go:build linux

package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	catchingUp = 200
	// limitedReadRate is about that of a small volume in a cloud.
	limitedReadRate = 100 * mib
	// cachedSlices is how many 200ths of the topic each consumer reads from the page cache. From the disk it
	// reads one, so that few consumers find the pages of another.
	cachedSlices = 4
)

// catchUpScenarios measure a producer and its consumer at the tail, while other consumers read old records.
func catchUpScenarios() []scenario {
	metrics := []metric{
		{figure: "p99", unit: "ms"}, {figure: "p50", unit: "ms"},
		{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "records lost or refused"},
	}
	return []scenario{
		{
			name: "catch-up", about: "1,000 records a second, while 200 consumers catch up from the page cache",
			on: single, metrics: metrics, fixture: readFixture, sharesFixture: true, run: catchUpFromCache(1),
		},
		{
			name: "catch-up-same", about: "the same, but all of them start at the first record",
			on: single, metrics: metrics, fixture: readFixture, sharesFixture: true, run: catchUpFromCache(0),
		},
		{
			name: "catch-up-disk", about: fmt.Sprintf("catch-up from a disk that reads %d MiB/s", limitedReadRate/mib),
			on: single, metrics: metrics, fixture: readFixture, sharesFixture: true, run: catchUpFromDisk,
			needs: func(_ context.Context, b *bench) error {
				group, err := newIOGroup()
				if err == nil {
					err = errors.Join(group.limit(b.data, "read", limitedReadRate), group.close())
				}
				if err != nil {
					return fmt.Errorf("it needs root, a whole block device and the cgroup controller of I/O: %w", err)
				}
				return nil
			},
		},
	}
}

func catchUpFromCache(apart int64) func(context.Context, *bench, *system) (figures, error) {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.paceBeside(ctx, s, func(records int64) (int64, error) {
			return b.catchUp(s, records, cachedSlices, apart)
		})
	}
}

func catchUpFromDisk(ctx context.Context, b *bench, s *system) (_ figures, err error) {
	group, err := newIOGroup()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, group.close()) }()
	if err := errors.Join(group.limit(b.data, "read", limitedReadRate), b.settle(s)); err != nil {
		return nil, err
	}
	leave, err := group.enter(s.nodes[0].pid())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, leave()) }()
	return b.paceBeside(ctx, s, func(records int64) (int64, error) {
		if err := s.evict(); err != nil {
			return 0, err
		}
		return b.catchUp(s, records, 1, 1)
	})
}

// paceBeside sends and receives at a fixed rate, and repeats read for as long. read gets the mean number of
// records in a partition of the fixture, and returns the bytes that it has read.
func (b *bench) paceBeside(ctx context.Context, s *system, read func(records int64) (int64, error)) (
	figures, error,
) {
	return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
		defer b.profileCPU(ctx, s)()
		records, err := s.sumOfOffsets(b.reading[s.name], readPartitions, latest)
		if err != nil {
			return nil, err
		}
		var paced stats.FixedRateResult
		ended := make(chan error, 1)
		go func() { ended <- runClient(ctx, &paced, s.client, b.paceArgs(s, topic, 1000, pacePartitions)...) }()
		begun, total := time.Now(), int64(0)
		for len(ended) == 0 && err == nil {
			var bytes int64
			bytes, err = read(records / readPartitions)
			total += bytes
		}
		rate := float64(total) / mib / time.Since(begun).Seconds()
		err = errors.Join(err, <-ended)
		got := latencies(paced)
		got["throughput"] = rate
		return got, err
	})
}

// catchUp starts all consumers at once. Each reads some slices of all partitions, and begins so many slices
// apart from the next one. The last fifth of the records is left out, since the partitions differ in length.
func (b *bench) catchUp(s *system, records, slices, apart int64) (bytes int64, err error) {
	var total atomic.Int64
	slice := records * 4 / 5 / (catchingUp + slices)
	err = inParallel(catchingUp, catchingUp, func(i int) error {
		conn, err := dialRaw(s.addrs[0])
		if err != nil {
			return err
		}
		defer conn.Close()
		reader := batchSkipper{conn: conn, in: bufio.NewReaderSize(conn, 64<<10), topic: b.reading[s.name]}
		for partition := range reader.next {
			reader.next[partition] = int64(i) * apart * slice
		}
		for end := (int64(i)*apart + slices) * slice; err == nil && reader.isBefore(end); {
			err = reader.fetch(end)
		}
		total.Add(reader.bytes)
		return err
	})
	return total.Load(), err
}

// batchSkipper is a consumer that reads only the headers of batches, so that the broker gets most of the
// CPUs. It fetches with the default limits of the Java client.
type batchSkipper struct {
	conn  rawConn
	in    *bufio.Reader
	topic string
	next  [readPartitions]int64
	bytes int64 // of whole batches
}

func (r *batchSkipper) isBefore(end int64) bool {
	for _, next := range r.next {
		if next < end {
			return true
		}
	}
	return false
}

// fetch asks for the partitions that are before the offset end.
func (r *batchSkipper) fetch(end int64) error {
	asked := kmsg.FetchRequestTopic{Topic: r.topic}
	for partition, next := range r.next {
		p := kmsg.NewFetchRequestTopicPartition()
		if p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(partition), next, mib; next < end {
			asked.Partitions = append(asked.Partitions, p)
		}
	}
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MinBytes, request.MaxWaitMillis, request.MaxBytes = 4, 1, 500, 50*mib
	request.Topics = append(request.Topics, asked)
	if err := r.conn.send(request); err != nil {
		return err
	}
	// The length, correlation id, throttle time, one topic and the number of its partitions come first.
	_, err := r.in.Discard(4 + 4 + 4 + 4 + 2 + len(r.topic) + 4)
	for range asked.Partitions {
		if err == nil {
			err = r.skipPartition()
		}
	}
	return err
}

func (r *batchSkipper) skipPartition() error {
	// The index, the code, two offsets, no aborted transactions and the size of the records come first.
	var head [4 + 2 + 8 + 8 + 4 + 4]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return err
	}
	partition, left := binary.BigEndian.Uint32(head[:]), int(int32(binary.BigEndian.Uint32(head[26:])))
	if err := kerr.ErrorForCode(int16(binary.BigEndian.Uint16(head[4:]))); err != nil {
		return fmt.Errorf("fetch %s-%d: %w", r.topic, partition, err)
	}
	for left >= batch.HeaderSize {
		data, err := r.in.Peek(batch.HeaderSize)
		if err != nil {
			return err
		}
		header, ok := batch.PeekHeader(data)
		if !ok {
			return fmt.Errorf("fetch %s-%d: got no batch", r.topic, partition)
		}
		if header.Size > left {
			break
		}
		if _, err := r.in.Discard(header.Size); err != nil {
			return err
		}
		r.next[partition] = int64(header.NextOffset())
		r.bytes, left = r.bytes+int64(header.Size), left-header.Size
	}
	_, err := r.in.Discard(max(left, 0))
	return err
}
