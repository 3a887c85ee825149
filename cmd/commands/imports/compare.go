package imports

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/protocol"
)

// logReader returns a reader for the offsets [from, until) of a partition.
func (c *cluster) logReader(
	ctx context.Context, at topicPartition, from, until protocol.Offset,
) *rules.LogReader {
	return rules.NewLogReader(func(from protocol.Offset) (
		[]byte, []kmsg.FetchResponseTopicPartitionAbortedTransaction, protocol.Offset, error,
	) {
		found, next, err := c.fetch(ctx, at, from)
		return found.RecordBatches, found.AbortedTransactions, next, err
	}, from, until)
}

// comparison prepares to compare a range of offsets.
func (r *run) comparison(
	ctx context.Context, topic *work, at topicPartition, from, until protocol.Offset,
) *rules.Comparison {
	c := &rules.Comparison{
		Source: r.from.logReader(ctx, at, from, until), Copy: r.to.logReader(ctx, at, from, until),
		From: from, Compacted: topic.mayCompact() || r.copyCompacts(topic),
	}
	if topic.mayCompact() || !r.wants(configsPart) && c.Compacted {
		c.Settled = topic.parts[at.number].before
	}
	return c
}

// compareKeys compares all of a partition from an offset on, and fails if a key that the source has deleted
// has a value in the copy. One pass tracks at most limit keys.
func (r *run) compareKeys(
	ctx context.Context, topic *work, at topicPartition, from protocol.Offset, limit int,
) error {
	begin := func() *rules.Comparison { return r.comparison(ctx, topic, at, from, topic.parts[at.number].end) }
	later := func(from protocol.Offset) (*rules.LogReader, protocol.Offset, error) {
		logs, err := r.from.describeTopics(ctx, []string{at.topic})
		if err != nil {
			return nil, 0, err
		}
		if err := logs[at.topic].check(int(at.number) + 1); err != nil {
			return nil, 0, err
		}
		now := logs[at.topic].spans[at.number]
		return r.from.logReader(ctx, at, from, now.stable), now.start, nil
	}
	return rules.KeyComparison{Begin: begin, Later: later, MaxKeys: limit}.Run()
}
