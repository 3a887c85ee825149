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

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
)

// Bounds of looking up how old records are. Each partition costs a request that brings one batch of records.
const (
	maxAges              = 5000
	maxConcurrentFetches = 12 // below the 16 fetches that a node lets wait for a bucket on one connection
	emptyPause           = 100 * time.Millisecond
	timeLagTimeout       = 10 * time.Second
	maxMarkers           = 8 // transaction markers and empty compacted batches to skip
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
			var timestamp time.Time
			err := ops.CatchPanic(func() (err error) {
				timestamp, err = c.nextTimestamp(ctx, one)
				return err
			})
			if err != nil {
				unknown.Add(1)
				return fmt.Errorf("%s-%d: %w", one.Topic, one.Partition, err)
			}
			one.TimeLag = new(max(0, time.Since(timestamp)).Round(time.Millisecond).Seconds())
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

// nextTimestamp returns the timestamp of the next unread record. If only transaction markers are left, it
// returns the current time.
func (c *cluster) nextTimestamp(ctx context.Context, p *Position) (time.Time, error) {
	if c.session.Lacks(acl.Read, acl.Topic(p.Topic)) {
		return time.Time{}, kerr.TopicAuthorizationFailed
	}
	topic := c.logs[p.Topic]
	partition, there := topic.partitions[p.Partition]
	if !there || partition.leader < 0 {
		return time.Time{}, cmp.Or(topic.err, errors.New("it has no leader"))
	}
	leader := logreader.RequestFunc(c.client.Broker(int(partition.leader)).RetriableRequest)
	reader := logreader.Reader{Leader: leader, Topic: p.Topic, TopicID: topic.id, Partition: p.Partition}
	offset := p.next()
	for range maxMarkers {
		fetched, err := fetchBatch(ctx, reader, offset)
		if err != nil {
			return time.Time{}, err
		}
		records, next, err := fetched.Records()
		switch {
		case len(records) > 0 && records[0].Timestamp.UnixMilli() < 0:
			return time.Time{}, errors.New("the record has no timestamp")
		case len(records) > 0:
			return records[0].Timestamp, nil
		case err != nil:
			return time.Time{}, err
		case p.End != nil && next >= *p.End:
			return time.Now(), nil
		}
		offset = next
	}
	return time.Time{}, fmt.Errorf("the next %d batches have no record", maxMarkers)
}

// fetchBatch asks for the batch that has an offset until it gets the batch or an error, or ctx ends.
func fetchBatch(ctx context.Context, reader logreader.Reader, offset int64) (logreader.Fetched, error) {
	for {
		fetched, err := reader.Fetch(ctx, offset, logreader.Options{MaxBytes: logreader.OneBatch})
		if !errors.Is(err, logreader.ErrEmpty) && !errors.Is(err, logreader.ErrNoPartition) {
			return fetched, err
		}
		if err := backoff.Sleep(ctx, emptyPause); err != nil {
			return fetched, err
		}
	}
}
