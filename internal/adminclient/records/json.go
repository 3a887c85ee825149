package records

import (
	"encoding/base64"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// timeLayout has milliseconds, which is what Kafka stores.
const timeLayout = "2006-01-02T15:04:05.000Z"

// AppendLine writes a record as a line of JSON:
//
//	{"topic":"orders","partition":0,"offset":42,"time":"2026-12-24T10:30:00.000Z","key":"a",
//	"value":"text","headers":[{"key":"from","value":"shop"}]}
//
// A value that is null is a tombstone. Bytes that are no UTF-8 come in base64 under key_base64 and
// value_base64 instead.
func AppendLine(b []byte, record *kgo.Record) []byte {
	b = show.AppendJSON(append(b, `{"topic":`...), record.Topic)
	b = strconv.AppendInt(append(b, `,"partition":`...), int64(record.Partition), 10)
	b = strconv.AppendInt(append(b, `,"offset":`...), record.Offset, 10)
	b = appendTime(append(b, `,"time":`...), record.Timestamp)
	b = appendBytes(append(b, ','), "key", record.Key)
	b = appendBytes(append(b, ','), "value", record.Value)
	return append(appendHeaders(append(b, `,"headers":`...), record.Headers), "}\n"...)
}

func appendHeaders(b []byte, headers []kgo.RecordHeader) []byte {
	b = append(b, '[')
	for i, header := range headers {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendBytes(append(b, '{'), "key", []byte(header.Key))
		b = append(appendBytes(append(b, ','), "value", header.Value), '}')
	}
	return append(b, ']')
}

// hasDate reports whether appendTime writes a time as a date.
func hasDate(when time.Time) bool { return when.Unix() >= 0 && when.UTC().Year() <= 9999 }

// appendTime writes a time as people read it, or its milliseconds if that has no year of four digits.
func appendTime(b []byte, when time.Time) []byte {
	when = when.UTC()
	if !hasDate(when) {
		return strconv.AppendInt(b, when.UnixMilli(), 10)
	}
	return append(when.AppendFormat(append(b, '"'), timeLayout), '"')
}

func appendBytes(b []byte, name string, bytes []byte) []byte {
	b = append(append(b, '"'), name...)
	switch {
	case bytes == nil:
		return append(b, `":null`...)
	case utf8.Valid(bytes):
		return show.AppendJSON(append(b, `":`...), string(bytes))
	}
	b = append(b, `_base64":"`...)
	return append(base64.StdEncoding.AppendEncode(b, bytes), '"')
}
