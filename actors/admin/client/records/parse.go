package records

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// line is what a line of JSON can have. Offset and topic say where the record was; it gets others now.
type line struct {
	Topic     string    `json:"topic"`
	Partition *int32    `json:"partition"`
	Offset    int64     `json:"offset"`
	Time      timestamp `json:"time"`
	Headers   []header  `json:"headers"`

	Key         text    `json:"key"`
	KeyBase64   encoded `json:"key_base64"`
	Value       text    `json:"value"`
	ValueBase64 encoded `json:"value_base64"`
}

type header struct {
	Key         text    `json:"key"`
	KeyBase64   encoded `json:"key_base64"`
	Value       text    `json:"value"`
	ValueBase64 encoded `json:"value_base64"`
}

// text is a string or null, and remembers whether it was there.
type text struct {
	given bool
	bytes []byte // nil for null
}

func (t *text) UnmarshalJSON(source []byte) error {
	t.given = true
	if string(source) == "null" {
		return nil
	}
	if source[0] != '"' {
		return fmt.Errorf("%.20s is no text: put it in quotes", source)
	}
	if bytes.IndexByte(source, '\\') < 0 { // most texts stand there as they are
		t.bytes = bytes.Clone(source[1 : len(source)-1])
		return nil
	}
	var plain string
	err := json.Unmarshal(source, &plain)
	t.bytes = []byte(plain)
	return err
}

// encoded is bytes in base64.
type encoded struct{ text }

func (e *encoded) UnmarshalJSON(source []byte) error {
	e.given = true
	err := json.Unmarshal(source, &e.bytes)
	if err == nil && e.bytes == nil {
		return errors.New("null is not base64")
	}
	return err
}

// timestamp is a time in RFC 3339 or in Unix milliseconds. Null leaves it zero.
type timestamp struct{ time.Time }

func (m *timestamp) UnmarshalJSON(source []byte) error {
	var milliseconds int64
	if source[0] != '"' {
		err := json.Unmarshal(source, &milliseconds)
		if err == nil && string(source) != "null" {
			m.Time = time.UnixMilli(milliseconds)
		}
		return err
	}
	return m.Time.UnmarshalJSON(source)
}

// lines parses records from JSON lines, with fastParser where possible and otherwise with encoding/json. It
// must not be used after an error. The decoder is reused, because creating one costs more than decoding a
// line.
type lines struct {
	decoder *json.Decoder
	source  bytes.Reader
	fed     int64 // bytes that the decoder was given
}

func newLines() *lines {
	l := &lines{}
	l.decoder = json.NewDecoder(&l.source)
	l.decoder.DisallowUnknownFields()
	return l
}

// parse reads a record from a line, which belongs to the record then. Its partition is -1 if the line has
// none.
func (l *lines) parse(source []byte) (*kgo.Record, error) {
	if !utf8.Valid(source) {
		return nil, errors.New("it is no UTF-8: bytes that are no text belong in value_base64")
	}
	source = bytes.TrimSpace(source)
	var one line
	if new(fastParser).parse(source, &one) {
		return one.record()
	}
	one = line{}
	if err := l.decode(source, &one); err != nil {
		return nil, err
	}
	return one.record()
}

func (l *lines) decode(source []byte, into *line) error {
	l.source.Reset(source)
	l.fed += int64(len(source))
	if err := l.decoder.Decode(into); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
			err = errors.New("the JSON ends too early: each record needs a line of its own")
		}
		return err
	}
	if l.decoder.InputOffset() != l.fed {
		return errors.New("there is more behind the record: each needs a line of its own")
	}
	return nil
}

func (l *line) record() (*kgo.Record, error) {
	record := &kgo.Record{Timestamp: l.Time.Time, Partition: -1}
	if l.Partition != nil {
		if record.Partition = *l.Partition; record.Partition < 0 {
			return nil, fmt.Errorf("partition %d cannot be", record.Partition)
		}
	}
	var err error
	if record.Key, err = oneOf("key", l.Key, l.KeyBase64); err != nil {
		return nil, err
	}
	if record.Value, err = oneOf("value", l.Value, l.ValueBase64); err != nil {
		return nil, err
	}
	if !l.Value.given && !l.ValueBase64.given {
		return nil, errors.New(`it has no value; "value":null deletes what has the key`)
	}
	for _, one := range l.Headers {
		key, err := oneOf("key", one.Key, one.KeyBase64)
		if err != nil {
			return nil, fmt.Errorf("header: %w", err)
		}
		if key == nil {
			return nil, errors.New("a header has no key")
		}
		value, err := oneOf("value", one.Value, one.ValueBase64)
		if err != nil {
			return nil, fmt.Errorf("header %q: %w", key, err)
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return record, nil
}

func oneOf(name string, plain text, base64 encoded) ([]byte, error) {
	if plain.given && base64.given {
		return nil, fmt.Errorf("it has both %s and %s_base64", name, name)
	}
	if base64.given {
		return base64.bytes, nil
	}
	return plain.bytes, nil
}
