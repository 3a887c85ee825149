package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
)

// Bounds of what is read ahead: all partitions share readAhead, but each gets a useful amount.
const (
	readAhead     = 32 << 20
	chunksAhead   = 3 // one is looked at, one waits, one is under way
	smallestChunk = 64 << 10
	largestChunk  = 4 << 20
)

// Timeouts that let a read outlast leader changes and restarts.
const (
	retryTimeout = 30 * time.Second
	silentWait   = 5 * time.Second // A longer wait is reported to the user.
	retryBackoff = 200 * time.Millisecond
	longPoll     = time.Second // for one answer, if a node does not have yet what another has promised
	stallTimeout = time.Minute // for all of them; then the records are gone
)

// fetchesPerLeader is below the 16 fetches that a node lets wait on one connection. Beyond those it answers
// at once, without the records that are still on their way from a bucket.
const fetchesPerLeader = 12

// fetchLimit bounds the streams that fetch from one leader at the same time. When one of them gives up, so do
// those that wait: the read has failed, and each of them could take as long again to find that out.
type fetchLimit struct {
	slots  chan struct{}
	failed context.Context
	fail   context.CancelCauseFunc
}

func newFetchLimit(ctx context.Context) *fetchLimit {
	l := &fetchLimit{slots: make(chan struct{}, fetchesPerLeader)}
	l.failed, l.fail = context.WithCancelCause(ctx)
	return l
}

func (l *fetchLimit) acquire() error {
	select {
	case l.slots <- struct{}{}:
		return nil
	default:
	}
	select {
	case l.slots <- struct{}{}:
		return nil
	case <-l.failed.Done():
		return context.Cause(l.failed)
	}
}

func (l *fetchLimit) release(err error) {
	if err != nil {
		l.fail(err)
	}
	<-l.slots
}

// stream delivers the records of one range in order, a little ahead of who takes them.
type stream struct {
	of      *partition
	rank    int   // decides between records of the same time
	at      int64 // behind the record that was taken last
	records []*kgo.Record
	chunks  chan chunk // closed behind the last

	source *source
	limit  *fetchLimit
	part   partition // this and the rest are owned by the goroutine that fetches
	moved  time.Time // when the cluster last had something to send, or throttled the client
	size   int32
	unpack kgo.Decompressor
}

type chunk struct {
	records []*kgo.Record
	err     error
}

// stream begins to fetch a range, as one of several.
func (s *source) stream(ctx context.Context, part *partition, limit *fetchLimit, rank, among int) *stream {
	one := &stream{
		of: part, rank: rank, at: part.next, chunks: make(chan chunk, 1), source: s, part: *part,
		size:   int32(min(max(readAhead/chunksAhead/among, smallestChunk), largestChunk)),
		unpack: kgo.DefaultDecompressor(), limit: limit,
	}
	go one.fetchAll(ctx)
	return one
}

// fill makes sure that there is a record; it returns false at the end.
func (s *stream) fill(ctx context.Context) (bool, error) {
	for len(s.records) == 0 {
		select {
		case next, more := <-s.chunks:
			if !more {
				return false, ctx.Err() // the goroutine leaves without an error if the context has ended
			}
			if next.err != nil {
				return false, next.err
			}
			s.records = next.records
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
	return true, nil
}

// fetchAll runs in a goroutine of its own until the range has been delivered or nobody wants it any more.
func (s *stream) fetchAll(ctx context.Context) {
	defer close(s.chunks)
	for s.part.next < s.part.until {
		records, err := s.advance(ctx)
		select {
		case s.chunks <- chunk{records, err}:
		case <-ctx.Done():
			return
		}
		if err != nil {
			return
		}
	}
}

// advance fetches until the position has moved. An empty answer is never the end of the range: a node that is
// busy, or that waits for a bucket, sends one too.
func (s *stream) advance(ctx context.Context) (records []*kgo.Record, err error) {
	if err := s.limit.acquire(); err != nil {
		return nil, err
	}
	defer func() { s.limit.release(err) }()
	before := s.part.next
	for s.moved = time.Now(); time.Since(s.moved) < stallTimeout; {
		if records, err = s.fetch(ctx); err != nil || s.part.next > before {
			return records, err
		}
		if time.Since(s.moved) > silentWait {
			s.source.noteDelay("waiting for the leader of %s, which has not sent offset %d yet", &s.part, before)
		}
		if err := ops.Sleep(ctx, retryBackoff); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%s had records up to offset %d when the read began, and has none from %d on now: "+
		"they are lost, or their leader lacks them", &s.part, s.part.until-1, s.part.next)
}

// fetch returns the next records and moves the position behind them and behind all that is no record. It
// tries again while the cluster may recover.
func (s *stream) fetch(ctx context.Context) ([]*kgo.Record, error) {
	for began := time.Now(); ; {
		records, err := s.fetchOnce(ctx)
		if err == nil || ctx.Err() != nil {
			return records, err
		}
		if !isRetriable(err) || time.Since(began) > retryTimeout {
			return nil, fmt.Errorf("read %s from offset %d: %w", &s.part, s.part.next, withHint(err))
		}
		if errors.Is(err, kerr.KafkaStorageError) || time.Since(began) > silentWait {
			s.source.noteRetry(s.part.String(), err)
		}
		if err := ops.Sleep(ctx, retryBackoff); err != nil {
			return nil, err
		}
		s.findLeader(ctx)
	}
}

// errDamaged is part of the error for records that cannot be read, however often one asks.
var errDamaged = errors.New("damaged records")

// isRetriable reports whether a fetch may succeed when it is repeated.
func isRetriable(err error) bool {
	_, answered := errors.AsType[*kerr.Error](err)
	if errors.Is(err, errDamaged) {
		return false
	}
	return !answered || kerr.IsRetriable(err) && !errors.Is(err, kerr.UnknownTopicOrPartition)
}

// findLeader notes the present leader. If the cluster does not say, the next attempt finds out.
func (s *stream) findLeader(ctx context.Context) {
	found, err := s.source.admin.ListTopicsWithInternal(ctx, s.part.topic)
	if err != nil {
		return
	}
	if one, there := found[s.part.topic].Partitions[s.part.number]; there && one.Leader >= 0 {
		s.part.leader = one.Leader
	}
}

func (s *stream) fetchOnce(ctx context.Context) ([]*kgo.Record, error) {
	answer, err := s.request().RequestWith(ctx, s.source.client.Broker(int(s.part.leader)))
	if err != nil {
		return nil, err
	}
	if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
		return nil, err
	}
	if answer.ThrottleMillis > 0 {
		s.moved = time.Now()
	}
	if len(answer.Topics) == 0 || len(answer.Topics[0].Partitions) == 0 { // so Kafka answers who is over a quota
		return nil, ops.Sleep(ctx, time.Duration(answer.ThrottleMillis)*time.Millisecond)
	}
	return s.open(ctx, &answer.Topics[0].Partitions[0])
}

func (s *stream) request() *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis = int32(longPoll.Milliseconds())
	req.MinBytes, req.MaxBytes = 1, s.size
	req.SessionEpoch = -1 // no session
	req.IsolationLevel = s.isolation()
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = s.part.topic, s.part.id
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = s.part.number, s.part.next, s.size
	topic.Partitions = append(topic.Partitions, one)
	req.Topics = append(req.Topics, topic)
	return req
}

func (s *stream) isolation() int8 {
	if s.source.committed {
		return 1
	}
	return 0
}

// open decodes the records of a Fetch response and advances the position.
func (s *stream) open(ctx context.Context, answer *kmsg.FetchResponseTopicPartition) ([]*kgo.Record, error) {
	switch err := kerr.ErrorForCode(answer.ErrorCode); {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return nil, s.skipExpired(ctx)
	case err != nil:
		return nil, err
	}
	level := kgo.ReadUncommitted()
	if s.source.committed {
		level = kgo.ReadCommitted()
	}
	opened, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		Offset: s.part.next, IsolationLevel: level, Topic: s.part.topic, Partition: s.part.number,
	}, answer, s.unpack, nil)
	records := opened.Records
	for len(records) > 0 && records[len(records)-1].Offset >= s.part.until {
		records = records[:len(records)-1]
	}
	switch {
	case opened.Err != nil && len(records) == 0:
		return nil, fmt.Errorf("%w: %w", errDamaged, opened.Err)
	case next > s.part.next:
		s.part.next = next
	case len(answer.RecordBatches) > 0:
		return nil, fmt.Errorf("%w: no whole batch in %d bytes", errDamaged, len(answer.RecordBatches))
	}
	return records, nil
}

// skipExpired goes on with the first record that is still there.
func (s *stream) skipExpired(ctx context.Context) error {
	first, err := s.source.admin.ListStartOffsets(ctx, s.part.topic)
	if err != nil {
		return err
	}
	low, err := at(first, &s.part)
	if err != nil {
		return err
	}
	if low <= s.part.next {
		return kerr.OffsetOutOfRange
	}
	s.part.next = low
	return nil
}
