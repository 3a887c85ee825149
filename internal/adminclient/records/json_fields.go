package records

import (
	"bytes"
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

// encoded is bytes in base64.
type encoded struct{ text }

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

func (n *integer) parse(source []byte) (err error) {
	n.given = string(source) != "null"
	if n.value, err = strconv.ParseInt(string(source), 10, 64); err != nil && n.given {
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
	Key, Value             text
	KeyBase64, ValueBase64 encoded
}

type headers []header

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
