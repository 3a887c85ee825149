package mirrors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	fetchBytes = 2 << 20
	// retryTimeout is longer than an election in either cluster.
	retryTimeout = 15 * time.Second
	// atOnce is how many partitions are read at the same time.
	atOnce = 8
)

type aborted = []kmsg.FetchResponseTopicPartitionAbortedTransaction

// logs reads the committed records of this cluster, and those of a source through a node.
type logs struct {
	node    *nodeapi.Client
	mirror  image.Mirror
	leaders *logreader.Leaders
	// oneBatch makes each read of the source fetch a single batch.
	oneBatch bool
}

func openLogs(s *session.Session, node *nodeapi.Client, mirror image.Mirror) (*logs, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	mirror.Topics, mirror.Except = nil, nil // A read does not need them.
	return &logs{node: node, mirror: mirror, leaders: logreader.NewLeaders(client)}, nil
}

func retry(ctx context.Context, attempt func() error) error {
	for began, failures := time.Now(), 0; ; failures++ {
		err := attempt()
		isDenied := nodeapi.IsDenied(err) || errors.Is(err, kerr.TopicAuthorizationFailed)
		if err == nil || isDenied || time.Since(began) > retryTimeout ||
			backoff.Sleep(ctx, pollBackoff.Pause(failures)) != nil {
			return err
		}
	}
}

// here returns a reader of the offsets [from, until) of a partition of this cluster.
func (l *logs) here(ctx context.Context, topic string, index int32, from, until protocol.Offset,
) *rules.LogReader {
	return rules.NewLogReader(func(at protocol.Offset) (records []byte, _ aborted, _ protocol.Offset, _ error) {
		var fetched logreader.Fetched
		next := int64(at)
		err := retry(ctx, func() error {
			return l.leaders.Do(ctx, topic, index, func(r logreader.Reader) (err error) {
				fetched, err = r.Fetch(ctx, int64(at), logreader.Options{MaxBytes: fetchBytes, Committed: true})
				if errors.Is(err, kerr.OffsetOutOfRange) {
					next, err = r.SkipDeleted(ctx, int64(at))
				}
				return err
			})
		})
		if err != nil {
			err = fmt.Errorf("%s-%d in this cluster: %w", topic, index, err)
		}
		return fetched.RecordBatches, fetched.AbortedTransactions, protocol.Offset(next), err
	}, from, until)
}

// eachBatch calls take for all batches of this cluster with offsets in [from, until), also uncommitted ones.
func (l *logs) eachBatch(ctx context.Context, topic string, index int32, from, until protocol.Offset,
	take func(batch.Batch) error,
) error {
	for from < until {
		var records []byte
		err := retry(ctx, func() error {
			return l.leaders.Do(ctx, topic, index, func(r logreader.Reader) error {
				fetched, err := r.Fetch(ctx, int64(from), logreader.Options{MaxBytes: fetchBytes, MaxWait: time.Second})
				if records = fetched.RecordBatches; errors.Is(err, kerr.OffsetOutOfRange) {
					start, err := r.SkipDeleted(ctx, int64(from))
					if err == nil {
						from = protocol.Offset(start)
					}
					return err
				}
				if err == nil && len(records) == 0 {
					err = fmt.Errorf("nothing comes from offset %d on", from)
				}
				return err
			})
		})
		for err == nil && from < until {
			var b batch.Batch
			if b, records, err = rules.NextBatch(records, from); b == nil {
				break
			}
			if from = b.NextOffset(); b.BaseOffset() < until {
				err = take(b)
			}
		}
		if err != nil {
			return fmt.Errorf("%s-%d in this cluster: %w", topic, index, err)
		}
	}
	return nil
}

func (l *logs) readSource(ctx context.Context, topic string, index int32, at protocol.Offset,
) (found api.Records, err error) {
	err = retry(ctx, func() (err error) {
		found, err = l.node.ReadSource(ctx, api.Read{
			Mirror: l.mirror, Topic: topic, Partition: index, Offset: at, OneBatch: l.oneBatch,
		})
		return err
	})
	return found, err
}

// there is like here for the source.
func (l *logs) there(ctx context.Context, topic string, index int32, from, until protocol.Offset,
) *rules.LogReader {
	return rules.NewLogReader(func(at protocol.Offset) ([]byte, aborted, protocol.Offset, error) {
		found, err := l.readSource(ctx, topic, index, at)
		if err == nil && at >= found.Stable && at >= found.Start {
			err = fmt.Errorf("%w: the committed records of the source end at offset %d", rules.ErrDifferent, at)
		}
		return found.Batches, found.Aborted, max(at, found.Start), err
	}, from, until)
}

// compare returns how many records both clusters have in a range of offsets, or rules.ErrDifferent.
func (l *logs) compare(ctx context.Context, topic string, index int32, from, until protocol.Offset,
	compacted bool,
) (equal int64, err error) {
	comparison := l.comparison(ctx, topic, index, from, until, compacted)
	err = comparison.Run()
	return comparison.Equal, err
}

// agreeUntil returns the offset at which a topic and its fork begin to differ before until, or else until. It
// goes back until it finds a record that both have, or a whole window without a difference. Usually the last
// record is enough, so that the link carries little more than the former source lacks.
func (l *logs) agreeUntil(ctx context.Context, topic *api.PlannedTopic, index int32, until protocol.Offset,
) (protocol.Offset, error) {
	const fewOffsets = 4
	agreed, size, reader := until, protocol.Offset(window), *l
	if topic.Truncates { // Then all nodes know api.Read.OneBatch.
		size = 1
	}
	for ; until > 0; size *= 2 {
		from := max(until-size, 0)
		reader.oneBatch = size <= fewOffsets
		comparison := reader.comparison(ctx, topic.Name, index, from, until, topic.Compacted)
		switch err := comparison.Run(); {
		case errors.Is(err, rules.ErrDifferent):
			agreed = max(comparison.DiffersAt, from)
		case err != nil || size >= window || comparison.Equal > 0:
			return agreed, err
		}
		until = from
	}
	return agreed, nil
}

func (l *logs) comparison(ctx context.Context, topic string, index int32, from, until protocol.Offset,
	compacted bool,
) rules.Comparison {
	return rules.Comparison{
		Source: l.there(ctx, topic, index, from, until), Copy: l.here(ctx, topic, index, from, until),
		From: from, Compacted: compacted, Settled: until,
	}
}
