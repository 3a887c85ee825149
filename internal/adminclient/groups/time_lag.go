package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Bounds of looking up how old records are. Each partition costs a request that brings one batch of records.
const (
	maxAges              = 5000
	maxConcurrentFetches = 12 // below the 16 fetches that a node lets wait for a bucket on one connection
	emptyPause           = 100 * time.Millisecond
	timeLagTimeout       = 10 * time.Second
	maxSkips             = 64        // fetches that bring only markers, and aborted or compacted records
	skipBytes            = 256 << 10 // of each such fetch but the first two
)

// measureTimeLag sets the age of the next unread record of each partition. The Kafka protocol reveals it only
// by fetching that record. If there are more partitions than maxAges or a positive most, those with the
// largest lag in their group are measured.
func (c *cluster) measureTimeLag(groups []*Group, most int) error {
	wanted := furthest(groups)
	if most != 0 {
		wanted = wanted[:min(len(wanted), max(most, 0))]
	}
	if len(wanted) > maxAges {
		wanted = wanted[:maxAges]
		c.session.Note("how old the next record is will be looked up in %s, those that are furthest behind",
			show.Counted(maxAges, "partition", "partitions"))
	}
	if len(wanted) == 0 {
		return nil
	}
	progress := c.session.Progress("looked at partitions", int64(len(wanted)), func(n int64) string {
		return show.Counted(n, "partition", "partitions")
	})
	ctx, cancel := context.WithTimeout(c.ctx, timeLagTimeout)
	var unknown atomic.Int64
	var work errgroup.Group
	work.SetLimit(maxConcurrentFetches)
	for _, one := range wanted {
		work.Go(func() error {
			defer progress.Add(1)
			if err := ops.CatchPanic(func() error { return c.measureAge(ctx, one) }); err != nil {
				unknown.Add(1)
				return fmt.Errorf("%s-%d: %w", one.Topic, one.Partition, err)
			}
			return nil
		})
	}
	why := work.Wait() // the first error; the other partitions are looked at all the same
	switch {
	case errors.Is(why, kerr.TopicAuthorizationFailed):
		why = errors.New("it takes the right to read the topic")
	case errors.Is(why, context.DeadlineExceeded):
		why = errors.New("the cluster takes too long for all")
	}
	cancel()
	progress.End()
	if failed := unknown.Load(); failed > 0 && c.ctx.Err() == nil {
		c.session.Note("how old the next record is could not be read in %s; %s",
			show.Counted(failed, "partition", "partitions"), why)
	}
	return c.ctx.Err()
}

// furthest returns the partitions with records to read: first the one of each group that is furthest behind,
// then the second of each, and so on.
func furthest(groups []*Group) []*Position {
	type ranked struct {
		*Position
		rank int
	}
	var all []ranked
	for _, one := range groups {
		var behind []*Position
		for _, position := range one.Positions {
			switch {
			case position.Lag == nil:
			case *position.Lag == 0:
				position.TimeLag = new(0.0)
			default:
				behind = append(behind, position)
			}
		}
		slices.SortStableFunc(behind, func(a, b *Position) int { return cmp.Compare(*b.Lag, *a.Lag) })
		for rank, position := range behind {
			all = append(all, ranked{position, rank})
		}
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
	sorted := make([]*Position, len(all))
	for i, one := range all {
		sorted[i] = one.Position
	}
	return sorted
}

// measureAge sets the time lag of a partition. It is 0 if no record is left to read.
func (c *cluster) measureAge(ctx context.Context, p *Position) error {
	if c.session.Lacks(acl.Read, acl.Topic(p.Topic)) {
		return kerr.TopicAuthorizationFailed
	}
	topic := c.logs[p.Topic]
	partition, there := topic.partitions[p.Partition]
	if !there || partition.leader < 0 {
		return cmp.Or(topic.err, errors.New("it has no leader"))
	}
	leader := logreader.RequestFunc(c.client.Broker(int(partition.leader)).RetriableRequest)
	reader := logreader.Reader{Leader: leader, Topic: p.Topic, TopicID: topic.id, Partition: p.Partition}
	record, err := nextRecord(ctx, reader, p.next(), *p.End)
	switch {
	case err != nil:
		return err
	case record == nil:
		p.NothingToRead, p.TimeLag = true, new(0.0)
		return nil
	}
	if p.first = int64(record.Offset); record.Timestamp < 0 {
		return errors.New("the record has no timestamp")
	}
	p.TimeLag = new(max(0, time.Since(time.UnixMilli(record.Timestamp))).Round(time.Millisecond).Seconds())
	return nil
}

// nextRecord returns the first record from offset to end that is not aborted, or nil. A read_committed
// consumer never gets aborted records, so it never commits past those at the end of the log.
func nextRecord(ctx context.Context, reader logreader.Reader, offset, end int64) (*batch.Record, error) {
	options := logreader.Options{MaxBytes: logreader.OneBatch, Committed: true}
	for skips := range maxSkips {
		if skips > 1 {
			options.MaxBytes = skipBytes
		}
		fetched, err := fetchBatch(ctx, reader, offset, options)
		if errors.Is(err, errUnstable) {
			options.Committed = false
			continue
		} else if err != nil {
			return nil, err
		}
		var first *batch.Record
		next, err := fetched.Batches(func(b batch.Batch) (bool, error) {
			err := b.Read(0, func(r *batch.Record) bool {
				if int64(r.Offset) >= offset {
					first = &batch.Record{Offset: r.Offset, Timestamp: r.Timestamp}
				}
				return first == nil
			})
			return first == nil, err
		})
		switch {
		case first != nil && int64(first.Offset) < end:
			return first, nil
		case err != nil || next >= end:
			return nil, err
		}
		offset = next
	}
	return nil, fmt.Errorf("the next %s have no record", show.Bytes(maxSkips*skipBytes))
}

// errUnstable says that a read_committed fetch has reached an open transaction.
var errUnstable = errors.New("the offset is not below the last stable offset")

// fetchBatch asks for the batch that has an offset until it gets the batch or an error, or ctx ends.
func fetchBatch(ctx context.Context, reader logreader.Reader, offset int64, options logreader.Options,
) (logreader.Fetched, error) {
	for {
		fetched, err := reader.Fetch(ctx, offset, options)
		switch empty := errors.Is(err, logreader.ErrEmpty); {
		case empty && options.Committed && offset >= fetched.LastStableOffset:
			return fetched, errUnstable
		case !empty && !errors.Is(err, logreader.ErrNoPartition):
			return fetched, err
		}
		if err := backoff.Sleep(ctx, emptyPause); err != nil {
			return fetched, err
		}
	}
}
