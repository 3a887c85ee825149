package search

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// batchScanner iterates over the batches of one Fetch response. It holds one record at a time, however large
// a batch is when decompressed. Otherwise a producer could make a node run out of memory during a search.
type batchScanner struct {
	aborted batch.Aborted
	record  kgo.Record // reused for each call of yield
	scanned int        // bytes since the throttle was last called
}

// A batchScanner calls the throttle after every openBytes. A record counts as its key and value plus
// recordBytes.
const (
	openBytes   = 16 << 10
	recordBytes = 64
)

// scanBatches calls yield for each record from offset floor on that is not known to be aborted, until yield
// returns false. The record is valid only during the call. It returns the offset after the last batch that
// was scanned.
func (s *step) scanBatches(
	one *kmsg.FetchResponseTopicPartition, floor int64, yield func(*kgo.Record) bool,
) (next int64, err error) {
	o := batchScanner{aborted: batch.NewAborted(one.AbortedTransactions)}
	o.record.Topic, o.record.Partition = s.query.Topic, one.Partition
	for rest, more := one.RecordBatches, true; more; {
		var b batch.Batch
		if b, rest, err = batch.Split(rest); err != nil || b == nil {
			return next, err // the response may end in the middle of a batch
		}
		if !o.aborted.Hides(b) {
			err = b.Read(batch.Any, func(record *batch.Record) bool {
				if s.omitted = record.Omitted; int64(record.Offset) >= floor {
					more = yield(o.fill(record))
				}
				o.scanned += len(record.Key) + len(record.Value) + record.Omitted + recordBytes
				if o.scanned >= openBytes {
					o.scanned = 0
					s.cpuThrottle.maybePause()
				}
				return more
			})
			if err != nil {
				return next, fmt.Errorf("the batch at offset %d cannot be read, begin behind it: %w", b.BaseOffset(), err)
			}
		}
		next = int64(b.NextOffset())
	}
	return next, nil
}

// fill overwrites the reused record with from, and returns it.
func (o *batchScanner) fill(from *batch.Record) *kgo.Record {
	to := &o.record
	to.Offset, to.Timestamp = int64(from.Offset), time.UnixMilli(from.Timestamp)
	to.Key, to.Value, to.Headers = from.Key, from.Value, to.Headers[:0]
	for _, one := range from.Headers {
		to.Headers = append(to.Headers, kgo.RecordHeader{Key: one.Key, Value: one.Value})
	}
	return to
}
