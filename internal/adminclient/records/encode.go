package records

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Encoders convert the keys and values of an input from JSON. A nil encoder leaves the bytes as they are.
type Encoders struct{ Key, Value *serde.Encoder }

// apply encodes the key and the value of a record. A null key and a tombstone stay null.
func (e Encoders) apply(record *kgo.Record) (err error) {
	if record.Key, err = encode(e.Key, record.Key); err != nil {
		return fmt.Errorf("the key does not fit schema %d: %w", e.Key.ID, err)
	}
	if record.Value, err = encode(e.Value, record.Value); err != nil {
		return fmt.Errorf("the value does not fit schema %d: %w", e.Value.ID, err)
	}
	// Deserializers would prefer a copied record header to the new schema id.
	isStale := func(header kgo.RecordHeader) bool {
		return e.Key != nil && header.Key == schema.KeyRecordHeader ||
			e.Value != nil && header.Key == schema.ValueRecordHeader
	}
	if slices.ContainsFunc(record.Headers, isStale) { // Records can share their headers.
		record.Headers = slices.DeleteFunc(slices.Clone(record.Headers), isStale)
	}
	return nil
}

// encode encodes JSON, or a string without quotes. Text that begins like an object, an array or a quoted
// string never counts as the latter, so that a lenient schema does not accept broken JSON.
func encode(encoder *serde.Encoder, data []byte) ([]byte, error) {
	if encoder == nil || data == nil {
		return data, nil
	}
	if _, _, hasHeader := schema.SplitHeader(data); hasHeader || !utf8.Valid(data) {
		return nil, errors.New("it is not JSON in UTF-8; data that is already encoded needs no subject")
	}
	encoded, err := encoder.Encode(data)
	if err == nil {
		return encoded, nil
	}
	if start := bytes.TrimSpace(data); len(start) == 0 || strings.IndexByte(`{["`, start[0]) < 0 {
		if encoded, err := encoder.Encode(show.AppendJSON(nil, string(data))); err == nil {
			return encoded, nil
		}
	}
	return nil, errors.New(err.Error()) // A wrapped io.EOF would count as the end of the input.
}
