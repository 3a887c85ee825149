package records

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/retriable"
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
	reader logreader.Reader
}

type chunk struct {
	records []*kgo.Record
	err     error
}

// stream begins to fetch a range, as one of several.
func (s *source) stream(ctx context.Context, part *partition, limit *fetchLimit, rank, among int) *stream {
	opened := &stream{
		of: part, rank: rank, at: part.next, chunks: make(chan chunk, 1), source: s, part: *part,
		size: int32(min(max(readAhead/chunksAhead/among, smallestChunk), largestChunk)), limit: limit,
		reader: logreader.Reader{
			Leader: s.client.Broker(int(part.leader)), Topic: part.topic, TopicID: part.id, Partition: part.number,
		},
	}
	go opened.fetchAll(ctx)
	return opened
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
	for began := time.Now(); s.part.next < s.part.until; {
		records, err := s.advance(ctx)
		if time.Since(began) > silentWait && len(records) > 0 && s.source.times.isTooNew(records[0]) {
			s.source.noteDelay("reading on to the end of the log, since older records may follow newer ones; " +
				"--to with an offset ends earlier")
		}
		if slices.ContainsFunc(records, s.source.times.isTooOld) {
			s.source.skippedOlder.Store(true)
		}
		records = s.source.times.filter(records)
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
		if err := backoff.Sleep(ctx, retryBackoff); err != nil {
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
		if s.source.isReplaced(ctx, s.part.topic, err) {
			return nil, replaced(s.part.topic)
		}
		final := errors.Is(err, errDamaged) || errors.Is(err, kerr.UnknownTopicOrPartition)
		if final || !retriable.Error(err) || time.Since(began) > retryTimeout {
			return nil, fmt.Errorf("read %s from offset %d: %w", &s.part, s.part.next, withHint(err))
		}
		if errors.Is(err, kerr.KafkaStorageError) || time.Since(began) > silentWait {
			s.source.noteRetry(s.part.String(), err)
		}
		if err := backoff.Sleep(ctx, retryBackoff); err != nil {
			return nil, err
		}
		s.findLeader(ctx)
	}
}

// findLeader notes the present leader. If the cluster does not say, the next attempt finds out. It uses the
// client's metadata cache, because the streams of thousands of partitions may lose their leader at once.
func (s *stream) findLeader(ctx context.Context) {
	topics, err := s.source.admin.ListTopicsWithInternal(ctx, s.part.topic)
	if found, known := topics[s.part.topic].Partitions[s.part.number]; err == nil && known && found.Leader >= 0 {
		s.reader.Leader = s.source.client.Broker(int(found.Leader))
	}
}

// errDamaged is part of the error for records that cannot be read, however often one asks.
var errDamaged = errors.New("damaged records")

// fetchOnce sends one fetch, and advances the position, also past records that have expired.
func (s *stream) fetchOnce(ctx context.Context) ([]*kgo.Record, error) {
	options := logreader.Options{MaxBytes: s.size, MaxWait: longPoll, Committed: s.source.committed}
	fetched, err := s.reader.Fetch(ctx, s.part.next, options)
	if fetched.Throttle > 0 {
		s.moved = time.Now()
	}
	switch {
	case errors.Is(err, logreader.ErrEmpty):
		return nil, nil
	case errors.Is(err, logreader.ErrNoPartition):
		return nil, backoff.Sleep(ctx, fetched.Throttle)
	case errors.Is(err, kerr.OffsetOutOfRange):
		s.part.next, err = s.reader.SkipDeleted(ctx, s.part.next)
		return nil, err
	case err != nil:
		return nil, err
	}
	records, next, err := fetched.Records()
	for len(records) > 0 && records[len(records)-1].Offset >= s.part.until {
		records = records[:len(records)-1]
	}
	if err != nil && len(records) == 0 {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	s.part.next = next
	return records, nil
}
