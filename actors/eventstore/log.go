package eventstore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	scanBytes  = 1 << 20
	oneBatch   = 1 // A broker returns the first batch even if it exceeds the limit (KIP-74).
	minBackoff = 2 * time.Millisecond
	maxBackoff = 500 * time.Millisecond
)

var decompressor = kgo.DefaultDecompressor()

// partitionLog reads and writes one partition of one topic. It sends its own fetch requests, because a
// franz-go consumer has one position for each partition and reads ahead of it.
type partitionLog struct {
	*topic
	number int32
	leader atomic.Pointer[kgo.Broker] // nil while the leader is unknown
}

func (l *partitionLog) String() string { return fmt.Sprintf("%s-%d", l.name, l.number) }

// append returns the offset of the acknowledged record. After an error the record may still be written.
//
// The retries happen here, because franz-go does not report the errors that it retries, and fails all records
// of a partition when the oldest one expires. A retry may duplicate the record, which changes no history.
func (l *partitionLog) append(key string, value []byte) (offset int64, err error) {
	err = l.store.retry(func(ctx context.Context) error {
		r := &kgo.Record{Topic: l.name, Partition: l.number, Key: []byte(key), Value: value}
		// ProduceSync would wait beyond the deadline for a record that is in flight.
		done := make(chan error, 1)
		l.store.client.Produce(ctx, r, func(_ *kgo.Record, err error) { done <- err })
		select {
		case err := <-done:
			offset = r.Offset
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if err != nil {
		return 0, fmt.Errorf("write to %s: %w", l, err)
	}
	return offset, nil
}

// read returns the record at offset, or ErrGap if it has been removed.
func (l *partitionLog) read(offset int64) (record, error) {
	records, _, err := l.fetch(offset, oneBatch)
	if err != nil {
		return record{}, err
	}
	if len(records) == 0 || records[0].Offset != offset {
		return record{}, fmt.Errorf("%w: %s has no record at offset %d", ErrGap, l, offset)
	}
	return l.decode(records[0])
}

func (l *partitionLog) decode(raw *kgo.Record) (record, error) {
	r, err := decodeRecord(raw.Key, raw.Value)
	if err != nil {
		return r, fmt.Errorf("read %s at offset %d: %w", l, raw.Offset, err)
	}
	return r, nil
}

// fetch returns records from a committed offset on, and the offset after them.
func (l *partitionLog) fetch(offset int64, maxBytes int32) (records []*kgo.Record, next int64, err error) {
	err = l.atLeader(func(ctx context.Context, leader *kgo.Broker) error {
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = l.number, offset, maxBytes
		request := kmsg.NewPtrFetchRequest()
		request.Topics = []kmsg.FetchRequestTopic{
			{Topic: l.name, TopicID: l.id, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
		}
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return errors.Join(errNoPartition, kerr.ErrorForCode(response.ErrorCode))
		}
		options := kgo.ProcessFetchPartitionOpts{Offset: offset, Topic: l.name, Partition: l.number}
		fetched, after := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], decompressor, nil)
		records, next = fetched.Records, after
		if errors.Is(fetched.Err, kerr.OffsetOutOfRange) {
			return l.explainOutOfRange(ctx, leader, offset)
		}
		if fetched.Err == nil && next <= offset {
			return errBehind
		}
		return fetched.Err
	})
	if err != nil {
		return nil, 0, fmt.Errorf("read %s at offset %d: %w", l, offset, err)
	}
	return records, next, nil
}

var (
	errNoPartition = errors.New("the response lacks the partition")
	errBehind      = errors.New("the leader's log ends before this offset")
)

// explainOutOfRange tells deleted records from a former leader that has not received them.
func (l *partitionLog) explainOutOfRange(ctx context.Context, leader *kgo.Broker, offset int64) error {
	start, err := l.listOffset(ctx, leader, logStart)
	if err != nil {
		return err
	}
	if offset < start {
		return fmt.Errorf("%w: the records before offset %d were deleted", ErrGap, start)
	}
	return errBehind
}

// These are the special timestamps of ListOffsets.
const (
	logEnd   = -1
	logStart = -2
)

// end returns the high watermark, which is too low if a former leader answers.
func (l *partitionLog) end() (offset int64, err error) {
	err = l.atLeader(func(ctx context.Context, leader *kgo.Broker) error {
		offset, err = l.listOffset(ctx, leader, logEnd)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("find the end of %s: %w", l, err)
	}
	return offset, nil
}

func (l *partitionLog) listOffset(ctx context.Context, leader *kgo.Broker, timestamp int64) (int64, error) {
	wanted := kmsg.NewListOffsetsRequestTopicPartition()
	wanted.Partition, wanted.Timestamp = l.number, timestamp
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: l.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{wanted}},
	}
	response, err := request.RequestWith(ctx, leader)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, errNoPartition
	}
	answer := response.Topics[0].Partitions[0]
	return answer.Offset, kerr.ErrorForCode(answer.ErrorCode)
}

// atLeader retries a request until the store's timeout, and looks the leader up again after each failure.
func (l *partitionLog) atLeader(request func(context.Context, *kgo.Broker) error) error {
	return l.store.retry(func(ctx context.Context) (err error) {
		leader := l.leader.Load()
		if leader == nil {
			if leader, err = l.findLeader(ctx, l.number); err != nil {
				return err
			}
		}
		if err = request(ctx, leader); err != nil {
			leader = nil
		}
		l.leader.Store(leader)
		return err
	})
}

// retry repeats attempt until it succeeds or fails permanently, or the store's timeout has passed.
func (s *Store) retry(attempt func(context.Context) error) error {
	ctx, cancel := s.deadline()
	defer cancel()
	last := errors.New("no broker has confirmed the request")
	for backoff := minBackoff; ctx.Err() == nil; backoff = min(2*backoff, maxBackoff) {
		err := attempt(ctx)
		code, answered := errors.AsType[*kerr.Error](err)
		if err == nil || errors.Is(err, ErrGap) || answered && !code.Retriable {
			return err
		}
		if ctx.Err() == nil {
			last = err
		}
		select {
		case <-time.After(backoff):
		case <-ctx.Done():
		}
	}
	return fmt.Errorf("%w: %w", context.Cause(ctx), last)
}
