package produce

import (
	"bytes"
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

// The memory that the records of a batch may take while they are compressed again: a few kilobytes can expand
// to gigabytes. No normal client sends a batch with so much more than the topic accepts.
const (
	recompressBytes  = 64 << 20 // bytes, or a few times max.message.bytes
	recompressFactor = 4
	recordOverhead   = 100 // of a record beside its key, value and headers
)

// recompress rebuilds the batch in the codec of the topic's compression.type. If it gets larger, its size is
// checked again, as Kafka does.
func recompress(b batch.Batch, codec batch.Codec, c *partition.Config) (batch.Batch, error) {
	var records []batch.Record
	most := max(recompressBytes, recompressFactor*c.MaxMessageBytes)
	remaining := most
	err := b.Records(func(r batch.Record) bool {
		if remaining -= recordOverhead + sizeOf(&r); remaining < 0 {
			return false
		}
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		headers := make([]batch.RecordHeader, len(r.Headers))
		for i, h := range r.Headers {
			headers[i] = batch.RecordHeader{Key: h.Key, Value: bytes.Clone(h.Value)}
		}
		r.Headers = headers
		records = append(records, r)
		return true
	})
	if err != nil {
		return nil, err
	}
	if remaining < 0 {
		return nil, protocol.Errorf(protocol.MessageTooLarge, "record batch takes more than %d bytes without its "+
			"compression, too many to be compressed to %s", most, codec)
	}
	o := batch.Options{Codec: codec, Level: c.CompressionLevel, Transactional: b.IsTransactional()}
	if b.HasProducer() {
		o.Producer = &batch.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch(), Sequence: b.BaseSequence()}
	}
	built := batch.Build(o, records...)
	if c.MaxMessageBytes > 0 && len(built) > c.MaxMessageBytes {
		return nil, protocol.Errorf(protocol.MessageTooLarge, "record batch of %d bytes after compression to %s, "+
			"at most %d are allowed", len(built), codec, c.MaxMessageBytes)
	}
	if c.Log.SegmentBytes > 0 && int64(len(built)) > c.Log.SegmentBytes {
		return nil, protocol.Errorf(protocol.RecordListTooLarge, "record batch of %d bytes after compression "+
			"to %s, a segment takes %d", len(built), codec, c.Log.SegmentBytes)
	}
	return built, nil
}

func sizeOf(r *batch.Record) int {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += recordOverhead/2 + len(h.Key) + len(h.Value)
	}
	return size
}
