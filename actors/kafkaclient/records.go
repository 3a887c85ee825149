package kafkaclient

import (
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Partition names a partition of a topic.
type Partition struct {
	Topic string
	Index int32
}

// String returns the usual name of the partition, such as "orders-3".
func (p Partition) String() string { return p.Topic + "-" + strconv.Itoa(int(p.Index)) }

// StartOffset is where a group begins in a partition for which it has committed nothing.
type StartOffset int8

const (
	// Earliest begins with the oldest record.
	Earliest StartOffset = iota
	// Latest skips the records that exist already.
	Latest
)

// AppendRecords appends the records of a verified batch from an offset on, and returns the uncompressed size
// of the batch. The records may refer to the memory of b. After an error, to is returned unchanged.
func AppendRecords(to []pull.Record, b batch.Batch, from int64) ([]pull.Record, int, error) {
	before := len(to)
	size, err := b.RecordsInPlace(func(r *batch.Record) {
		if int64(r.Offset) < from {
			return
		}
		var headers []pull.Header
		for _, header := range r.Headers {
			headers = append(headers, pull.Header(header))
		}
		to = append(to, pull.Record{
			Offset: int64(r.Offset), Timestamp: time.UnixMilli(r.Timestamp), Key: r.Key, Value: r.Value,
			Headers: headers,
		})
	})
	if err != nil {
		return to[:before], 0, err
	}
	return to, size, nil
}
