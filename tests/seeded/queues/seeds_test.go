//go:build synctests

package queues

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/queues"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol/job"
	"github.com/chronik-go/chronik/tests/harness/longsuite"
	"github.com/chronik-go/chronik/tests/harness/queuemodel"
)

func TestMain(m *testing.M) { os.Exit(longsuite.Main(m.Run)) }

const backoff = 300 * time.Millisecond

// run is one seed.
type run struct {
	*chroniktest.Broker
	t       *testing.T
	session *ops.Session

	mu     sync.Mutex
	random *rand.Rand
	fates  []*queuemodel.Fate // A job's value is its index.
}

func now() int64 { return time.Now().UnixMilli() }

func (r *run) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *run) roll(n int) (result int) {
	r.locked(func() { result = r.random.IntN(n) })
	return result
}

func (r *run) fateOf(record *kgo.Record) *queuemodel.Fate {
	index, _ := strconv.Atoi(string(record.Value))
	return r.fates[index]
}

func TestSeeds(t *testing.T) {
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		seed := fnv.New64()
		_, _ = io.WriteString(seed, t.Name())
		client := b.Client(t)
		r := &run{Broker: b, t: t, random: rand.New(rand.NewPCG(seed.Sum64(), 0)), session: &ops.Session{
			Context: t.Context(), Printer: show.NewPrinter(io.Discard, false, false), Notes: io.Discard,
			Client: func(...kgo.Opt) (*kgo.Client, error) { return client, nil },
		}}
		create := queues.Create{
			Topic: "jobs", Group: "workers", Ordered: new(r.roll(4) > 0), Backoff: new(backoff), Partitions: 2,
		}
		r.eventually("the queue is created", func() error { return create.Run(r.session) })
		for i := range 3 {
			b.Go(fmt.Sprint("worker-", i), r.work)
		}
		r.produce(client)
		b.Settle()
		r.eventually("all jobs are finished", r.checkEmpty)
		r.read("jobs", func(record *kgo.Record, f *queuemodel.Fate) {
			f.IsStored, f.Partition, f.Offset = true, record.Partition, record.Offset
			f.Appended = record.Timestamp.UnixMilli()
		})
		r.read("dlq.jobs", func(record *kgo.Record, f *queuemodel.Fate) {
			if at := record.Timestamp.UnixMilli(); f.DeadAt == 0 || at < f.DeadAt {
				f.DeadAt = at
			}
		})
		r.locked(func() {
			for _, rule := range queuemodel.Check(r.fates, *create.Ordered, backoff) {
				t.Error(rule)
			}
		})
	}, chroniktest.Faults(8))
}

func (r *run) eventually(what string, attempt func() error) {
	for end := time.Now().Add(30 * time.Minute); ; time.Sleep(time.Second) {
		if err := attempt(); err == nil {
			return
		} else if time.Now().After(end) {
			r.t.Fatalf("waiting until %s: %v", what, err)
		}
	}
}

// produce adds jobs for as long as there are faults. A third is scheduled, and most have one of a few keys.
func (r *run) produce(client *kgo.Client) {
	for count := 0; count < 30 || r.UnderChaos(); count++ {
		f, record := new(queuemodel.Fate), &kgo.Record{Topic: "jobs", Value: []byte(strconv.Itoa(count))}
		if f.Name = string(record.Value); r.roll(8) > 0 {
			f.Key = fmt.Sprint("key", r.roll(5))
			record.Key = []byte(f.Key)
		}
		if r.roll(3) == 0 {
			f.Due = now() + int64(r.roll(12_000)-1000)
			record.Headers = []kgo.RecordHeader{{Key: job.DeliverAt, Value: strconv.AppendInt(nil, f.Due, 10)}}
		}
		r.locked(func() { r.fates = append(r.fates, f) })
		client.Produce(r.t.Context(), record, func(_ *kgo.Record, err error) {
			if err == nil {
				r.locked(func() { f.Acked = now() })
			}
		})
		time.Sleep(time.Duration(r.roll(2)*r.roll(1500)) * time.Millisecond)
	}
	if err := client.Flush(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
}

// work is a worker that accepts most jobs, and releases or rejects some. Rarely it outlasts a lock.
func (r *run) work(p *chroniktest.Process) error {
	var failures int
	client := p.Client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"), kgo.ShareMaxRecords(5),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err != nil {
					r.locked(func() { failures++ })
				}
			}
		}))
	for ctx := p.Context(); ctx.Err() == nil; {
		records := client.PollFetches(ctx).Records()
		positions := make([]int, len(records))
		r.locked(func() {
			for i, record := range records {
				f := r.fateOf(record)
				positions[i] = len(f.Deliveries)
				f.Deliveries = append(f.Deliveries,
					queuemodel.Delivery{Count: record.DeliveryCount(), At: now(), Worker: fmt.Sprintf("%p", client)})
			}
		})
		for i, record := range records {
			pause, status := time.Duration(r.roll(100))*time.Millisecond, kgo.AckAccept
			switch roll := r.roll(200); {
			case roll == 0:
				pause = 35 * time.Second
			case roll < 10:
				status = kgo.AckReject
			case roll < 60:
				status = kgo.AckRelease
			}
			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}
			var before int
			sent := now()
			r.locked(func() {
				if before = failures; status == kgo.AckAccept {
					r.fateOf(record).Deliveries[positions[i]].Accepted = sent
				}
			})
			record.Ack(status)
			if client.FlushAcks(ctx) == nil && status == kgo.AckRelease {
				r.locked(func() {
					if failures == before {
						r.fateOf(record).Deliveries[positions[i]].Released = sent
					}
				})
			}
		}
	}
	return nil
}

func (r *run) checkEmpty() error {
	all, err := (&queues.Show{Topics: []string{"jobs"}}).Result(r.session)
	if err != nil || all[0].Problem != "" {
		return fmt.Errorf("%w, %+v", err, all)
	}
	if q := all[0]; *q.Ready+*q.Running+*q.Waiting+*q.Unread > 0 {
		return fmt.Errorf("%d are ready, %d running, %d waiting, %d unread", *q.Ready, *q.Running, *q.Waiting, *q.Unread)
	}
	return nil
}

// read calls each with all records of a topic.
func (r *run) read(topic string, each func(*kgo.Record, *queuemodel.Fate)) {
	client, left := r.Client(r.t, kgo.ConsumeTopics(topic)), int64(0)
	defer client.Close()
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Minute)
	defer cancel()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	if err != nil || ends.Error() != nil {
		r.t.Fatal(err, ends.Error())
	}
	ends.Each(func(end kadm.ListedOffset) { left += end.Offset })
	for left > 0 && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			r.locked(func() { each(record, r.fateOf(record)) })
			left--
		})
	}
	if left > 0 {
		r.t.Fatalf("%d records of %s cannot be read", left, topic)
	}
}
