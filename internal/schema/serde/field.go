package serde

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema"
)

// Field is the key or the value of a record.
type Field struct {
	IsKey  bool
	Data   []byte
	Header []byte // The value of the record header that names the schema of Data, or nil.
}

// KeyOf returns the key of a record.
func KeyOf(record *kgo.Record) Field {
	return Field{IsKey: true, Data: record.Key, Header: lastHeader(record, schema.KeyRecordHeader)}
}

// ValueOf returns the value of a record.
func ValueOf(record *kgo.Record) Field {
	return Field{Data: record.Value, Header: lastHeader(record, schema.ValueRecordHeader)}
}

func lastHeader(record *kgo.Record, name string) []byte {
	for _, header := range slices.Backward(record.Headers) {
		if header.Key == name {
			return header.Value
		}
	}
	return nil
}

// Frame splits the field. The error is ErrNoHeader, or says that the record header is malformed.
func (f Field) Frame() (schema.Frame, error) {
	frame, err := schema.ParseFrame(f.Header, f.Data)
	if err == nil && frame.ID < 0 && !frame.InRecordHeader {
		err = ErrNoHeader
	}
	return frame, err
}

// MayBeNumber reports whether a frame is more likely a small 64-bit integer, which begins with five zeros.
// Only an import assigns the id 0.
func MayBeNumber(frame schema.Frame) bool { return frame.ID == 0 && !frame.InRecordHeader }

// Subjects are the subjects under which the ids of a topic's keys and values are looked up. A registry uses
// a subject to select the schema context: the one that the subject names, else the one in which the subject
// has the id, else the default context. A subject may also be only a context, as in ":.staging:", or empty.
type Subjects struct{ Key, Value string }

// For returns the subject of a field.
func (s Subjects) For(field Field) string {
	if field.IsKey {
		return s.Key
	}
	return s.Value
}
