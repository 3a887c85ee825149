package records

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// bufferedBytes bounds the records that wait for their acknowledgement.
const bufferedBytes = 64 << 20

const (
	stallTimeout = 30 * time.Second       // A write fails after this long without progress.
	retryBackoff = 200 * time.Millisecond // The pause between metadata requests for a new topic.
	gracePeriod  = 5 * time.Second        // The wait for records in flight after a failure or an interrupt.
)

// producer sends records and counts what was acknowledged.
type producer struct {
	client   *kgo.Client
	alive    context.Context // ends when no answer is waited for any more
	giveUp   context.CancelFunc
	to       *target
	progress *show.Progress // nil if a person types
	failed   chan struct{}  // closed at the first failure
	throttle *throttle
	refusals *refusals
	note     func(format string, values ...any)

	largeClient    func() (*kgo.Client, error) // It connects at its first call; see sendLarge.
	isSendingLarge atomic.Bool

	sending sync.Mutex
	stopped bool // guarded by sending

	mu      sync.Mutex
	written map[int32]*span
	count   int64
	expired int64 // The acknowledged records that are older than the retention.
	err     error // the first failure
}

// span is the offset range written to one partition. It may include records of other producers.
type span struct {
	Partition int32 `json:"partition"`
	Records   int64 `json:"records"`
	First     int64 `json:"first_offset"`
	Last      int64 `json:"last_offset"`
}

func newProducer(s *ops.Session, to *target, codec kgo.CompressionCodec) (*producer, error) {
	throttle, refusals := new(throttle), &refusals{storage: make(chan string, 1)}
	connect := func(more ...kgo.Opt) (*kgo.Client, error) {
		return s.Client(append(more,
			kgo.WithHooks(throttle), refusals.watch(to.client),
			kgo.DefaultProduceTopic(to.topic),
			kgo.RecordDeliveryTimeout(0), // it counts from the time of the record, which can be years ago
			kgo.RecordPartitioner(explicitPartitioner{kgo.StickyKeyPartitioner(nil)}),
		)...)
	}
	client, err := connect(kgo.ProducerBatchCompression(codec), kgo.ProducerBatchMaxBytesFn(to.batchBytes),
		kgo.MaxBufferedBytes(max(bufferedBytes, 2*to.maxMessageBytes)))
	largeClient := sync.OnceValues(func() (*kgo.Client, error) {
		return connect(kgo.WithCompressor(to.compressor), kgo.ProducerBatchMaxBytes(maxRecordBytes))
	})
	alive, giveUp := context.WithCancel(context.WithoutCancel(s.Context))
	return &producer{
		client: client, largeClient: largeClient, alive: alive, giveUp: giveUp, throttle: throttle,
		refusals: refusals, note: s.Note, to: to, failed: make(chan struct{}), written: map[int32]*span{},
	}, err
}

// writeAll sends records until there are no more, one is broken or refused, or the command is ended. When it
// returns, all that was sent has been answered.
func (p *producer) writeAll(ctx context.Context, next func() (*kgo.Record, error)) error {
	return p.run(ctx, func() error { return p.sendAll(next) })
}

// run is like writeAll for a function that calls send itself.
func (p *producer) run(ctx context.Context, sendAll func() error) error {
	defer p.giveUp()
	read := make(chan error, 1)
	go func() { // reading a terminal cannot be cut short
		err := ops.CatchPanic(sendAll)
		if unsent := p.client.Flush(p.alive); err == nil {
			err = unsent
		}
		read <- err
	}()
	err := p.wait(ctx, read)
	p.sending.Lock()
	p.stopped = true
	p.sending.Unlock()
	_ = p.client.Flush(p.alive) // it fails only when nothing more is waited for

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.progress != nil {
		p.progress.End()
		p.progress = nil
	}
	if p.err != nil && (err == nil || !errors.Is(p.err, context.Canceled) && !errors.Is(p.err, errStopped)) {
		err = p.err
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("%w (%s written before)", err, show.Counted(p.count, "record", "records"))
	}
	return err
}

// wait returns when the input is written, a record has failed, ctx has ended or the write has stalled. After
// a failure or an interrupt, the records in flight get gracePeriod to complete.
func (p *producer) wait(ctx context.Context, read <-chan error) error {
	ticker := time.NewTicker(stallTimeout)
	defer ticker.Stop()
	moved := time.Now() // when something was acknowledged, or the cluster stopped to hold us back
	lacksStorage := p.refusals.storage
	for before := int64(-1); ; {
		select {
		case reason := <-lacksStorage: // The client retries, but a lack of storage seldom ends by itself.
			lacksStorage = nil
			p.note("Waiting, because %s.", reason)
		case err := <-read:
			return err
		case <-p.failed:
			time.AfterFunc(gracePeriod, p.giveUp)
			return nil
		case <-ctx.Done():
			time.AfterFunc(gracePeriod, p.giveUp)
			return ctx.Err()
		case <-ticker.C:
			if count := p.acknowledged(); count != before {
				before, moved = count, time.Now()
			}
			if until := p.throttle.until(); until.After(moved) {
				moved = until
			}
			isWaiting := p.client.BufferedProduceRecords() > 0 || p.isSendingLarge.Load()
			if time.Since(moved) >= stallTimeout && isWaiting {
				p.giveUp()
				return p.refusals.explainStall(kgo.ErrRecordTimeout)
			}
		}
	}
}

// throttle records until when the brokers throttle the client for exceeding its quota, which can be minutes
// for one batch.
type throttle struct{ end atomic.Int64 }

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (h *throttle) OnBrokerThrottle(_ kgo.BrokerMetadata, length time.Duration, _ bool) {
	h.end.Store(max(h.end.Load(), time.Now().Add(length).UnixNano()))
}

func (h *throttle) until() time.Time { return time.Unix(0, h.end.Load()) }

func (p *producer) acknowledged() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count
}

// skipOwn implements topicKeys.skipOwn. It skips nothing where another producer has written in between.
func (p *producer) skipOwn(partition int32, from int64) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if own := p.written[partition]; own != nil && own.First <= from && own.Records == own.Last-own.First+1 {
		return max(from, own.Last+1)
	}
	return from
}

func (p *producer) sendAll(next func() (*kgo.Record, error)) error {
	for {
		record, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || !p.send(record) {
			return err
		}
	}
}

// send returns false if no more records are wanted. It waits while too many are under way.
func (p *producer) send(record *kgo.Record) bool {
	p.sending.Lock()
	defer p.sending.Unlock()
	switch {
	case p.stopped:
	case plainBatchBytes(record) > p.to.maxMessageBytes:
		p.sendLarge(record)
	default:
		p.client.Produce(p.alive, record, p.onProduced)
	}
	return !p.stopped
}

// flush reports whether all records that were sent have been acknowledged, and waits for that.
func (p *producer) flush() bool {
	_ = p.client.Flush(p.alive) // If it is given up, records remain in the buffer or fail.
	isAnswered := p.client.BufferedProduceRecords() == 0
	p.mu.Lock()
	defer p.mu.Unlock()
	return isAnswered && p.err == nil
}

func (p *producer) onProduced(record *kgo.Record, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		if p.err == nil {
			p.err = p.refusals.explain(record.Partition, err)
			close(p.failed)
		}
		return
	}
	p.count++
	if p.to.isExpired(record) {
		p.expired++
	}
	if p.progress != nil {
		p.progress.Add(int64(len(record.Key) + len(record.Value) + 1))
	}
	one := p.written[record.Partition]
	if one == nil {
		one = &span{Partition: record.Partition, First: record.Offset}
		p.written[record.Partition] = one
	}
	one.Records++
	one.Last = record.Offset
	// The other records of its block keep this one in memory; see blocks.
	record.Key, record.Value, record.Headers = nil, nil, nil
}

// Written describes the records that the cluster has acknowledged.
type Written struct {
	Topic      string `json:"topic"`
	Records    int64  `json:"records"`
	Partitions []span `json:"partitions"`
	Expired    int64  `json:"older_than_retention,omitempty"`
}

// result returns what was written, and warns of records that are older than the topic's retention.
func (p *producer) result(s *ops.Session, to *target) *Written {
	p.mu.Lock() // a response may still come to what was given up
	defer p.mu.Unlock()
	if p.expired > 0 {
		to.warnExpired(s, p.expired)
	}
	spans := []span{}
	for _, number := range slices.Sorted(maps.Keys(p.written)) {
		spans = append(spans, *p.written[number])
	}
	return &Written{Topic: to.topic, Records: p.count, Partitions: spans, Expired: p.expired}
}

func (w *Written) print(s *ops.Session) error {
	if s.JSON {
		return s.Value(w)
	}
	spans, total := w.Partitions, show.Counted(w.Records, "record", "records")+" written to "+show.Text(w.Topic)
	if len(spans) != 1 {
		if err := s.Line("%s", total); err != nil || len(spans) == 0 {
			return err
		}
		table := s.Table("PARTITION", "RECORDS", "FIRST OFFSET", "LAST OFFSET")
		for _, one := range spans {
			table.Row(one.Partition, one.Records, one.First, one.Last)
		}
		return table.End()
	}
	one, place := spans[0], "offset"
	if one.Records > 1 {
		place = fmt.Sprintf("offsets %d to", one.First)
	}
	return s.Line("%s, partition %d, %s %d", total, one.Partition, place, one.Last)
}

// explicitPartitioner sends a record to the partition that it names, and partitions the other records by key.
type explicitPartitioner struct{ kgo.Partitioner }

func (b explicitPartitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return explicitTopicPartitioner{b.Partitioner.ForTopic(topic)}
}

type explicitTopicPartitioner struct{ kgo.TopicPartitioner }

func (c explicitTopicPartitioner) RequiresConsistency(record *kgo.Record) bool {
	return record.Partition != anyPartition || c.TopicPartitioner.RequiresConsistency(record)
}

func (c explicitTopicPartitioner) Partition(record *kgo.Record, count int) int {
	if record.Partition != anyPartition {
		return int(record.Partition)
	}
	return c.TopicPartitioner.Partition(record, count)
}

// OnNewBatch lets records without a key go to another partition with each batch.
func (c explicitTopicPartitioner) OnNewBatch() {
	if sticky, is := c.TopicPartitioner.(kgo.TopicPartitionerOnNewBatch); is {
		sticky.OnNewBatch()
	}
}
