package search

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema/serde"
)

// Decoder converts a key or a value to JSON. Data that names no schema gives no JSON and no error. It
// may wait for a schema registry, so a step calls it on its goroutine and never in a turn of the actor.
type Decoder func(serde.Field) (serde.Decoded, error)

// maxProblemBytes limits the text of a decoding error, which may quote a payload or a registry's response.
const maxProblemBytes = 400

// Decode returns the first cut bytes of the JSON for a field, or nil if it names no schema.
func (d Decoder) Decode(field serde.Field, cut int) *Decoded {
	decoded, err := d(field)
	text := decoded.JSON
	switch {
	case err != nil:
		return &Decoded{Problem: problemOf(err)}
	case text == nil:
		return nil
	}
	return &Decoded{JSON: bytes.Clone(text[:min(len(text), cut)]), Size: len(text), Warning: decoded.Warning}
}

func problemOf(err error) string {
	text := err.Error()
	if len(text) > maxProblemBytes {
		return strings.ToValidUTF8(text[:maxProblemBytes], "") + "…"
	}
	return text
}

// matches reports whether a record passes the filter. A key or a value may match as bytes or as JSON. If only
// a decoding error keeps the record from matching, the step reports that in Found.Undecoded.
func (s *step) matches(record *kgo.Record) bool {
	if s.query.Since > 0 && record.Timestamp.UnixMilli() < s.query.Since || !s.filter.matchesHeaders(record) {
		return false
	}
	key, keyErr := s.matchesField(s.filter.key, serde.KeyOf(record))
	if !key && keyErr == nil {
		return false
	}
	value, err := s.matchesField(s.filter.value, serde.ValueOf(record))
	if value {
		err = keyErr
	}
	if err != nil && s.undecoded == nil {
		s.undecoded = &Undecoded{Partition: record.Partition, Offset: record.Offset, Problem: problemOf(err)}
	}
	return key && value
}

func (s *step) matchesField(pattern matcher, field serde.Field) (bool, error) {
	if matched := pattern.matches(field.Data); matched || s.decoder == nil {
		return matched, nil
	}
	decoded, err := s.decoder(field)
	text := decoded.JSON
	if len(text) == 0 && err == nil {
		return false, nil
	}
	s.cpuThrottle.maybePause()
	if err != nil {
		return false, err
	}
	var unquoted string // Keys are often strings, which users type without the quotes of JSON.
	isString := text[0] == '"' && json.Unmarshal(text, &unquoted) == nil
	return pattern(text) || isString && pattern([]byte(unquoted)), nil
}

// decodeTruncated decodes a key or a value of which a Hit may lack a part: it is longer than Query.Cut, or a
// record header names its schema. The caller of the search can decode the others itself, and does so only for
// the hits that it shows.
func (s *step) decodeTruncated(field serde.Field) *Decoded {
	if s.decoder == nil || len(field.Data) <= s.query.Cut && field.Header == nil {
		return nil
	}
	decoded := s.decoder.Decode(field, s.query.Cut)
	if decoded != nil {
		s.kept += len(decoded.JSON) + len(decoded.Problem) + len(decoded.Warning)
		s.cpuThrottle.maybePause()
	}
	return decoded
}
