package records

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// text is a key or a value. A JSON string stands for its content, and any other JSON value for its own text
// without white space, so that numbers keep their digits and objects their order.
type text struct {
	given bool
	bytes []byte // It is nil for null.
}

func (t *text) UnmarshalJSON(source []byte) (err error) {
	*t = text{given: true}
	switch {
	case string(source) == "null":
	case source[0] != '"':
		var compact bytes.Buffer
		err = json.Compact(&compact, source)
		t.bytes = compact.Bytes()
	case bytes.IndexByte(source, '\\') < 0:
		t.bytes = bytes.Clone(source[1 : len(source)-1])
	default:
		var plain string
		err = json.Unmarshal(source, &plain)
		t.bytes = []byte(plain)
	}
	return err
}

// encoded is bytes in base64.
type encoded struct{ text }

func (e *encoded) UnmarshalJSON(source []byte) error {
	e.given = true
	if json.Unmarshal(source, &e.bytes) != nil || e.bytes == nil {
		return fmt.Errorf("%.40s is not base64", source)
	}
	return nil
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

// integer is a partition or an offset, as a JSON number or string. Null counts as not given.
type integer struct {
	given bool
	value int64
}

func (n *integer) UnmarshalJSON(source []byte) (err error) {
	if n.given = string(source) != "null"; n.given {
		if n.value, err = ops.ParseNumber(strings.Trim(string(source), `"`)); err != nil {
			return fmt.Errorf("partition or offset: %v", err)
		}
	}
	return nil
}

// parseRecordTime parses the time of a record. An empty text gives the zero time, which the producer replaces
// with the present. exported says that the record names its offset: a number that appendTime would print is
// then in milliseconds, whatever its magnitude.
func parseRecordTime(text []byte, exported bool) (when time.Time, err error) {
	if len(text) == 0 || bytes.IndexByte(text, 'T') > 0 && when.UnmarshalText(text) == nil {
		return when, nil
	}
	if millis, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		const noTimestamp = -1
		if when = time.UnixMilli(millis); millis == 0 || millis == noTimestamp || exported && !hasDate(when) {
			return when, nil
		}
	}
	if when, err = ops.ParseTimestamp(string(text), time.Now()); err != nil {
		return when, errors.New(err.Error()) // Bad data is no misuse of the command, which has another status.
	}
	return when, nil
}

type header struct {
	Key         text    `json:"key"`
	KeyBase64   encoded `json:"key_base64"`
	Value       text    `json:"value"`
	ValueBase64 encoded `json:"value_base64"`
}

// headers accepts a list of objects with key and value, kcat's list of alternating names and values, and an
// object that maps each name to a value or to a list of values.
type headers []header

var errHeaders = errors.New(`headers must be [{"key":"a","value":"b"}], ["a","b"] or {"a":"b"}`)

func (h *headers) UnmarshalJSON(source []byte) error {
	*h = nil
	decoder := json.NewDecoder(bytes.NewReader(source))
	decoder.DisallowUnknownFields()
	if source[0] == '{' {
		return h.fromObject(decoder)
	}
	if bytes.HasPrefix(bytes.TrimSpace(source[1:]), []byte("{")) {
		if decoder.Decode((*[]header)(h)) != nil {
			return fmt.Errorf("%w, with valid base64 under key_base64 and value_base64", errHeaders)
		}
		return nil
	}
	var flat []text
	if decoder.Decode(&flat) != nil || len(flat)%2 != 0 || len(flat) > 0 && startsNestedList(source) {
		return errHeaders
	}
	for i := 0; i < len(flat); i += 2 {
		*h = append(*h, header{Key: flat[i], Value: flat[i+1]})
	}
	return nil
}

func startsNestedList(list []byte) bool { return bytes.TrimSpace(list[1:])[0] == '[' }

// fromObject reads token by token, because a map would lose the order and repeated names.
func (h *headers) fromObject(decoder *json.Decoder) error {
	if _, err := decoder.Token(); err != nil {
		return errHeaders
	}
	for nameBytes := 0; decoder.More(); {
		var source json.RawMessage
		name, err := decoder.Token()
		if err != nil || decoder.Decode(&source) != nil {
			return errHeaders
		}
		if source[0] != '[' {
			source = fmt.Appendf(nil, "[%s]", source)
		}
		var values []text
		if json.Unmarshal(source, &values) != nil {
			return errHeaders
		}
		key := text{given: true, bytes: []byte(fmt.Sprint(name))}
		if nameBytes += len(key.bytes) * len(values); nameBytes > maxRecordBytes { // Each value repeats the name.
			return errTooLong
		}
		for _, value := range values {
			*h = append(*h, header{Key: key, Value: value})
		}
	}
	return nil
}

// addTo appends the headers to a record.
func (h headers) addTo(record *kgo.Record) error {
	for _, one := range h {
		key, err := oneOf("key", one.Key, one.KeyBase64)
		if err != nil {
			return fmt.Errorf("header: %w", err)
		}
		if key == nil {
			return errors.New("a header has no key")
		}
		value, err := oneOf("value", one.Value, one.ValueBase64)
		if err != nil {
			return fmt.Errorf("header %.100q: %w", key, err)
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return nil
}
