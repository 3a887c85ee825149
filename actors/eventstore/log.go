package eventstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/retriable"
)

const scanBytes = 1 << 20

var retryBackoff = backoff.Policy{Min: 2 * time.Millisecond, Max: 500 * time.Millisecond}

// partitionLog reads and writes one partition of one topic.
type partitionLog struct {
	*topic
	number   int32
	cacheKey int
	fetching chan struct{} // It holds a token while read fetches a batch.
	checked  atomic.Bool   // The topic id was checked before the first request to this partition.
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
	raw := l.store.cache.get(l.cacheKey, offset)
	if raw == nil {
		err := l.atLeader(func(ctx context.Context, reader logreader.Reader) (err error) {
			raw, err = l.readBatch(ctx, reader, offset)
			return err
		})
		if err != nil {
			return record{}, fmt.Errorf("read %s at offset %d: %w", l, offset, err)
		}
	}
	if raw == nil {
		return record{}, fmt.Errorf("%w: %s has no record at offset %d", ErrGap, l, offset)
	}
	return l.decode(raw)
}

// readBatch caches the batch that has offset, and returns that record or nil. Callers take turns, because
// nobody knows which offsets share a batch before it has arrived.
func (l *partitionLog) readBatch(ctx context.Context, reader logreader.Reader, offset int64) (
	*kgo.Record, error,
) {
	select {
	case l.fetching <- struct{}{}:
		defer func() { <-l.fetching }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if raw := l.store.cache.get(l.cacheKey, offset); raw != nil {
		return raw, nil
	}
	wholeBatch := logreader.Options{MaxBytes: logreader.OneBatch, Whole: true}
	records, _, err := fetchOnce(ctx, reader, offset, wholeBatch)
	if err != nil {
		return nil, err
	}
	l.store.cache.add(l.cacheKey, records)
	if i := slices.IndexFunc(records, func(r *kgo.Record) bool { return r.Offset == offset }); i >= 0 {
		return records[i], nil
	}
	return nil, nil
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
	err = l.atLeader(func(ctx context.Context, reader logreader.Reader) error {
		records, next, err = fetchOnce(ctx, reader, offset, logreader.Options{MaxBytes: maxBytes})
		return err
	})
	if err != nil {
		return nil, 0, fmt.Errorf("read %s at offset %d: %w", l, offset, err)
	}
	return records, next, nil
}

func fetchOnce(ctx context.Context, reader logreader.Reader, offset int64, options logreader.Options) (
	records []*kgo.Record, next int64, err error,
) {
	fetched, err := reader.Fetch(ctx, offset, options)
	if err == nil {
		records, next, err = fetched.Records()
	} else if errors.Is(err, kerr.OffsetOutOfRange) {
		if next, err = reader.SkipDeleted(ctx, offset); err == nil {
			return nil, 0, fmt.Errorf("%w: the records before offset %d were deleted", ErrGap, next)
		}
	}
	if errors.Is(err, logreader.ErrEmpty) || errors.Is(err, kerr.OffsetOutOfRange) {
		return nil, 0, errBehind
	}
	return records, next, err
}

// errBehind is retried, because a former leader may have answered that has not received the records.
var errBehind = errors.New("the leader's log ends before this offset")

// end returns the high watermark, which is too low if a former leader answers.
func (l *partitionLog) end() (offset int64, err error) {
	err = l.atLeader(func(ctx context.Context, reader logreader.Reader) error {
		offset, err = reader.Offset(ctx, requests.LogEnd)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("find the end of %s: %w", l, err)
	}
	return offset, nil
}

// atLeader retries a request until the store's timeout, and looks the leader up again after each failure.
func (l *partitionLog) atLeader(request func(context.Context, logreader.Reader) error) error {
	return l.store.retry(func(ctx context.Context) (err error) {
		if !l.checked.Load() { // ListOffsets has no topic id, so it would not notice a new topic of that name.
			_, err = l.leaders.Refresh(ctx, l.name)
			l.checked.Store(err == nil)
		}
		if err == nil {
			err = l.leaders.Do(ctx, l.name, l.number, func(r logreader.Reader) error { return request(ctx, r) })
		}
		if errors.Is(err, logreader.ErrRecreated) {
			return fmt.Errorf("%w: %w", ErrGap, err)
		}
		return err
	})
}

// retry repeats attempt until it succeeds or fails permanently, or the store's timeout has passed.
func (s *Store) retry(attempt func(context.Context) error) error {
	ctx, cancel := s.deadline()
	defer cancel()
	last := errors.New("no broker has confirmed the request")
	for retries := 0; ctx.Err() == nil; retries++ {
		err := attempt(ctx)
		if errors.Is(err, ErrGap) || !retriable.Error(err) {
			return err
		}
		if ctx.Err() == nil {
			last = err
		}
		_ = backoff.Sleep(ctx, retryBackoff.Pause(retries)) // The loop ends with ctx.
	}
	return fmt.Errorf("%w: %w", context.Cause(ctx), last)
}
