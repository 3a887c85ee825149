package records

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// line has the fields of a record in JSON. Topic and Offset say where it was read, and are not written.
type line struct {
	Topic     text    `json:"topic"`
	Partition integer `json:"partition"`
	Offset    integer `json:"offset"`
	Time      text    `json:"time"`
	Headers   headers `json:"headers"`

	Key         text    `json:"key"`
	KeyBase64   encoded `json:"key_base64"`
	Value       text    `json:"value"`
	ValueBase64 encoded `json:"value_base64"`
}

// toolLine adds the fields that kcat -J and rpk topic consume print. The fields with which they report that
// a value is left out (payload_error, value_size) are deliberately unknown, and thus refused.
type toolLine struct {
	line
	Payload   text `json:"payload"`
	TS        text `json:"ts"`
	Timestamp text `json:"timestamp"`

	TSType        text `json:"tstype"`
	Broker        text `json:"broker"`
	KeySchemaID   text `json:"key_schema_id"`
	ValueSchemaID text `json:"value_schema_id"`

	// AppendDecodedLine adds these fields.
	KeySchemaGUID    text            `json:"key_schema_guid"`
	ValueSchemaGUID  text            `json:"value_schema_guid"`
	KeyDecoded       json.RawMessage `json:"key_decoded"`
	ValueDecoded     json.RawMessage `json:"value_decoded"`
	KeyDecodeError   text            `json:"key_decode_error"`
	ValueDecodeError text            `json:"value_decode_error"`
}

var errTrailing = errors.New("there is more behind the record: each needs a line of its own")

// lines parses records from JSON objects. It must not be used after an error. The decoder is reused, because
// creating one costs more than decoding a line.
type lines struct {
	decoder *json.Decoder
	source  bytes.Reader
	fed     int64 // The bytes that the decoder was given.

	encoders Encoders
}

func newLines() *lines {
	l := &lines{}
	l.decoder = json.NewDecoder(&l.source)
	l.decoder.DisallowUnknownFields()
	return l
}

// parseFast returns neither a record nor an error if fastParser does not know the form of source. The record
// refers to the memory of source.
func parseFast(source []byte) (*kgo.Record, error) {
	var one line
	if !utf8.Valid(source) || !new(fastParser).parse(bytes.TrimSpace(source), &one) {
		return nil, nil
	}
	return one.record()
}

// parse reads a record from one JSON object. Its partition is anyPartition if the object names none, and its
// topic is the one that it was read from.
func (l *lines) parse(source []byte) (*kgo.Record, error) {
	if !utf8.Valid(source) {
		return nil, errors.New("it is no UTF-8: bytes that are no text belong in value_base64")
	}
	source = bytes.TrimSpace(source)
	l.source.Reset(source)
	l.fed += int64(len(source))
	var one toolLine
	if err := l.decoder.Decode(&one); err != nil {
		return nil, explainJSON(err)
	}
	if l.decoder.InputOffset() != l.fed {
		return nil, errTrailing
	}
	if err := l.encoders.preferDecoded(&one.line, one.KeyDecoded, one.ValueDecoded); err != nil {
		return nil, err
	}
	return one.record()
}

// explainJSON rewords the errors of encoding/json for the author of the input.
func explainJSON(err error) error {
	switch name, unknown := strings.CutPrefix(err.Error(), "json: unknown field "); {
	case unknown:
		return fmt.Errorf("a record has no field %.100s, only key, value, headers, time and partition; "+
			`put your own fields into "value"`, name)
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF):
		return errUnclosed
	case errors.As(err, new(*json.SyntaxError)):
		return fmt.Errorf("it is not valid JSON: %w", err)
	}
	return err
}

func (l *toolLine) record() (*kgo.Record, error) {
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
	record, err := l.line.record()
	if err == nil && !exact.IsZero() {
		record.Timestamp = exact
	}
	return record, err
}

func (l *line) record() (record *kgo.Record, err error) {
	record = &kgo.Record{Topic: string(l.Topic.bytes), Partition: anyPartition}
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
