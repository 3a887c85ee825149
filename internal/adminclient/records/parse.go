package records

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// line has the fields of a record in JSON. Topic and Offset say where it was read, and are not written.
type line struct {
	Topic, Time            text
	Partition, Offset      integer
	Headers                headers
	Key, Value             text
	KeyBase64, ValueBase64 encoded
}

// toolLine adds the fields that kcat -J, rpk topic consume and AppendDecodedLine print.
type toolLine struct {
	line
	Payload, TS, Timestamp text
	Decoded                decodedJSON
}

// record returns the record of a line. Its partition is anyPartition if the line names none, and its topic is
// the one that it was read from.
func (l *toolLine) record(memory *blocks) (*kgo.Record, error) {
	if l.Payload.given {
		if l.Value.given {
			return nil, errors.New("it has both value and payload")
		}
		l.Value = l.Payload
	}
	exported := l.Topic.given && l.Partition.given && l.Offset.given
	if exported && l.Timestamp.given && !l.ValueBase64.given {
		l.Value.given = true // rpk leaves out the value of a tombstone.
	}
	var exact time.Time
	for _, other := range []text{l.TS, l.Timestamp} {
		if !other.given {
			continue
		}
		if l.Time.given {
			return nil, errors.New("it has more than one of time, timestamp and ts")
		}
		l.Time = other
		if millis, err := strconv.ParseInt(string(other.bytes), 10, 64); err == nil && exported {
			exact, l.Time.bytes = time.UnixMilli(millis), nil // Both tools print the stored milliseconds.
		}
	}
	record, err := l.line.record(memory)
	if err == nil && !exact.IsZero() {
		record.Timestamp = exact
	}
	return record, err
}

func (l *line) record(memory *blocks) (record *kgo.Record, err error) {
	record = memory.record()
	record.Topic = string(l.Topic.bytes)
	if l.Partition.given {
		if l.Partition.value < 0 || l.Partition.value > math.MaxInt32 {
			return nil, fmt.Errorf("there is no partition %d", l.Partition.value)
		}
		record.Partition = int32(l.Partition.value)
	}
	if record.Timestamp, err = parseRecordTime(l.Time.bytes, l.Offset.given); err != nil {
		return nil, err
	}
	if record.Key, err = oneOf("key", l.Key, l.KeyBase64); err != nil {
		return nil, err
	}
	if record.Value, err = oneOf("value", l.Value, l.ValueBase64); err != nil {
		return nil, err
	}
	if !l.Value.given && !l.ValueBase64.given {
		return nil, errors.New(`it has no value; "value":null deletes what has the key`)
	}
	if err := l.Headers.addTo(record); err != nil {
		return nil, err
	}
	return record, nil
}
