package produce

import (
	"math"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// firstZstd is the first Produce version whose clients may send zstd (KIP-110).
const firstZstd = 7

// check validates the records of one partition against the topic's config and returns their append. now is in
// Unix milliseconds. A batch with a target offset is mirrored from another log, and keeps its timestamps and
// codec. inspector may be nil.
func check(records []byte, c *partition.Config, version int16, now int64, inspector batch.Inspector,
) (partition.Append, error) {
	rules := rulesOf(c, version, now)
	rules.Sparse, rules.Inspector = batch.HasPlace(records), inspector
	checked, err := rules.Check(records)
	if err != nil {
		return partition.Append{}, err
	}
	if rules.Sparse {
		return partition.Append{Batch: checked}, nil
	}
	if target, fixed := c.Codec(); fixed && target != checked.Codec() {
		if checked, err = recompress(checked, target, c); err != nil {
			return partition.Append{}, err
		}
	}
	if c.TimestampType == batch.LogAppendTime {
		checked.SetLogAppendTime(now)
	}
	return partition.Append{Batch: checked}, nil
}

// rulesOf returns the rules of a topic for batches.
func rulesOf(c *partition.Config, version int16, now int64) batch.Rules {
	return batch.Rules{
		MaxBytes:     c.MaxMessageBytes,
		SegmentBytes: c.Log.SegmentBytes,
		RefuseZstd:   version < firstZstd,
		NeedKeys:     c.Compact,
		Timed:        c.TimestampType == batch.CreateTime,
		Earliest:     minus(now, c.TimestampBeforeMaxMs),
		Latest:       plus(now, c.TimestampAfterMaxMs),
		Deep:         true, // no client can read past a batch with wrong content
	}
}

// minus and plus stay within int64: the default of both limits is the largest int64, "no limit".
func minus(now, span int64) int64 {
	if span > now {
		return math.MinInt64
	}
	return now - span
}

func plus(now, span int64) int64 {
	if span > math.MaxInt64-now {
		return math.MaxInt64
	}
	return now + span
}

// recompress rebuilds the batch in the codec of the topic's compression.type. If it gets larger, its size is
// checked again, as Kafka does.
func recompress(b batch.Batch, codec batch.Codec, c *partition.Config) (batch.Batch, error) {
	built, err := b.Recompress(codec, c.CompressionLevel, c.MaxMessageBytes)
	if err != nil {
		return nil, err
	}
	if c.Log.SegmentBytes > 0 && int64(len(built)) > c.Log.SegmentBytes {
		return nil, protocol.Errorf(protocol.RecordListTooLarge, "record batch of %d bytes after compression "+
			"to %s, a segment takes %d", len(built), codec, c.Log.SegmentBytes)
	}
	return built, nil
}
