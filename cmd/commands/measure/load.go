package measure

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	maxRecordBytes = 1_000_000 // just below Kafka's default message size limit

	// maxBufferedBytes bounds the producer's buffer, so that queueing does not dominate the latency.
	maxBufferedBytes = 4 << 20

	// timedOneIn is the sampling interval for latencies, in records. Sampling saves most clock reads.
	timedOneIn = 16

	readTimeout = 30 * time.Second // the longest wait for the next records
)

// write sends records until time or amount are used up, and waits for all acknowledgements.
func (l *load) write(s *session.Session) (result, error) {
	client, err := s.Client(append(acks[l.Acks],
		kgo.DefaultProduceTopic(l.topic.name), kgo.ProducerBatchCompression(records.Codecs[l.Compression]),
		kgo.MaxBufferedBytes(int(max(maxBufferedBytes, 2*l.size))),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
	)...)
	if err != nil {
		return result{}, err
	}
	value := text(l.size)
	times := newHistogram()
	var warm, count atomic.Int64
	maxBytes := l.maxBytes
	l.maxBytes = maxBytes / 10 // what the warm-up writes is on the disks too
	if err := l.send(s, client, value, l.WarmUp, newHistogram(), &warm); err != nil {
		return result{}, err
	}
	l.maxBytes = max(1, maxBytes-warm.Load()*l.size)
	began := time.Now()
	err = l.send(s, client, value, l.For, times, &count)
	return resultOf(count.Load(), count.Load()*l.size, time.Since(began), times), err
}

// send produces records until the duration or the byte limit is reached.
func (l *load) send(
	s *session.Session, client *kgo.Client, value []byte, length time.Duration,
	times *histogram, count *atomic.Int64,
) error {
	if length == 0 {
		return nil
	}
	progress := s.Progress("wrote", 0, show.Bytes)
	defer progress.End()
	ctx, fail := context.WithCancelCause(s.Context)
	defer fail(nil)
	began := time.Now()
	for sent := int64(0); sent*l.size < l.maxBytes && ctx.Err() == nil; sent++ {
		if sent%timedOneIn == 0 || l.Rate > 0 {
			if time.Since(began) >= length {
				break
			}
			l.keepPace(ctx, began, sent)
		}
		handed, timed := time.Time{}, sent%timedOneIn == 0
		if timed {
			handed = time.Now()
		}
		client.Produce(ctx, &kgo.Record{Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				fail(err)
				return
			}
			if timed {
				times.add(time.Since(handed))
			}
			count.Add(1)
			progress.Add(l.size)
		})
	}
	_ = client.Flush(ctx) // it fails only when the context has ended, which says why
	return context.Cause(ctx)
}

// keepPace waits until a record is due.
func (l *load) keepPace(ctx context.Context, began time.Time, sent int64) {
	if l.Rate == 0 {
		return
	}
	due := began.Add(time.Duration(float64(sent) / float64(l.Rate) * float64(time.Second)))
	early := time.Until(due)
	if early < time.Millisecond { // a timer is not more exact; what is due comes in small bursts
		return
	}
	_ = backoff.Sleep(ctx, early) // The caller checks the context.
}

// fetchLatencies is a client hook that records the latency of Fetch requests.
type fetchLatencies struct {
	times *histogram
	on    atomic.Bool
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (a *fetchLatencies) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, took kgo.BrokerE2E) {
	if key == int16(kmsg.Fetch) && took.ReadErr == nil && took.WriteErr == nil && a.on.Load() {
		a.times.add(took.DurationE2E())
	}
}

// read reads back what was written.
func (l *load) read(s *session.Session, from, to map[int32]int64) (result, error) {
	begin := map[int32]kgo.Offset{}
	left := map[int32]int64{}
	total := int64(0)
	for number, offset := range from {
		begin[number] = kgo.NewOffset().At(offset)
		if to[number] > offset {
			left[number] = to[number]
			total += to[number] - offset
		}
	}
	timed := fetchLatencies{times: newHistogram()}
	timed.on.Store(true)
	client, err := s.Client(
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{l.topic.name: begin}), kgo.WithHooks(&timed),
		kgo.KeepRetryableFetchErrors(),
	)
	if err != nil {
		return result{}, err
	}
	progress := s.Progress("read", total*l.size, show.Bytes)
	end := sync.OnceFunc(progress.End)
	defer end()
	count, bytes, began := int64(0), int64(0), time.Now()
	for len(left) > 0 {
		fetched, err := nextRecords(s.Context, client)
		if err != nil {
			return result{}, err
		}
		fetched.EachPartition(func(part kgo.FetchTopicPartition) {
			for _, record := range part.Records {
				if record.Offset < to[part.Partition] {
					count++
					bytes += int64(len(record.Value))
					progress.Add(int64(len(record.Value)))
				}
				if record.Offset+1 >= to[part.Partition] {
					delete(left, part.Partition)
				}
			}
		})
	}
	timed.on.Store(false)
	took := time.Since(began)
	end()
	return resultOf(count, bytes, took, timed.times), nil
}

// nextRecords polls until there are records. If none come for too long, it returns the cluster's last error.
func nextRecords(ctx context.Context, client *kgo.Client) (kgo.Fetches, error) {
	const pause = 100 * time.Millisecond
	waiting, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	cause := context.DeadlineExceeded
	for waiting.Err() == nil {
		fetched := client.PollFetches(waiting)
		for _, problem := range fetched.Errors() {
			if kerr.IsRetriable(problem.Err) {
				cause = fmt.Errorf("partition %d: %w", problem.Partition, problem.Err)
			} else if waiting.Err() == nil {
				return nil, problem.Err
			}
		}
		if fetched.NumRecords() > 0 {
			return fetched, nil
		}
		_ = backoff.Sleep(waiting, pause) // The loop checks the context.
	}
	return nil, cmp.Or(ctx.Err(), fmt.Errorf("no record came for %s: %w", readTimeout, cause))
}

// text returns bytes that compress to half, as much data does.
func text(size int64) []byte {
	random := rand.NewChaCha8([32]byte([]byte("the same records for all measure")))
	half := make([]byte, size/2+1)
	_, _ = random.Read(half) // it never fails
	return hex.AppendEncode(nil, half)[:size]
}
