package logreader

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/protocol/batch"
)

// Records decodes no further record once it has maxDecodedBytes. A record counts as RecordBytes beside its
// contents.
const (
	maxDecodedBytes = 32 << 20
	RecordBytes     = 200
	headerBytes     = 50
)

// Batches calls each for the batches that a consumer would see, until it returns false or an error. These are
// no transaction markers and, for read_committed, not aborted. It returns the offset for the next fetch,
// which is that of the batch if there is an error.
func (f *Fetched) Batches(each func(batch.Batch) (more bool, err error)) (next int64, err error) {
	var aborted batch.Aborted
	if f.committed {
		aborted = batch.NewAborted(f.AbortedTransactions)
	}
	next = f.from
	for rest, more := f.RecordBatches, true; more; {
		var b batch.Batch
		if b, rest, err = batch.Split(rest); err != nil || b == nil {
			break
		}
		if b, err = b.Verified(); err == nil && !aborted.Hides(b) {
			more, err = each(b)
		}
		if err != nil {
			break
		}
		next = max(next, int64(b.NextOffset()))
	}
	if err == nil && next == f.from {
		err = fmt.Errorf("no whole batch in %d bytes", len(f.RecordBatches))
	}
	return next, err
}

// Records returns the records of the first Batches from the offset of the fetch on, and the offset for the
// next fetch. An error comes with the records before it.
func (f *Fetched) Records() (records []*kgo.Record, next int64, err error) {
	decoded, isCut := 0, false
	next, err = f.Batches(func(b batch.Batch) (bool, error) {
		var slab []kgo.Record
		before := len(records)
		size, err := b.RecordsInPlace(func(r *batch.Record) {
			if isCut = decoded >= maxDecodedBytes; isCut || int64(r.Offset) < f.from {
				return
			}
			if len(slab) == 0 {
				slab = make([]kgo.Record, min(max(b.Count(), 1), slabRecords))
			}
			slab[0] = f.convert(b, r)
			records, slab = append(records, &slab[0]), slab[1:]
			decoded += RecordBytes + headerBytes*len(r.Headers)
		})
		if decoded += size; err != nil {
			records = records[:before]
		}
		return decoded < maxDecodedBytes, err
	})
	if isCut && err == nil {
		next = records[len(records)-1].Offset + 1
	}
	return records, next, err
}

// slabRecords is how many records share one allocation.
const slabRecords = 1024

func (f *Fetched) convert(b batch.Batch, r *batch.Record) kgo.Record {
	record := kgo.Record{
		Topic: f.topic, Partition: f.Partition, Offset: int64(r.Offset), Timestamp: time.UnixMilli(r.Timestamp),
		Key: r.Key, Value: r.Value,
		LeaderEpoch: int32(b.LeaderEpoch()), ProducerID: b.ProducerID(), ProducerEpoch: b.ProducerEpoch(),
	}
	if len(r.Headers) > 0 {
		record.Headers = make([]kgo.RecordHeader, len(r.Headers))
		for i, header := range r.Headers {
			record.Headers[i] = kgo.RecordHeader(header)
		}
	}
	return record
}
