package avro

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/avro"

	"github.com/chronik-go/chronik/internal/datetime"
)

// logicalType selects the JSON form of an int, a long, bytes or a fixed. At most one field is set.
type logicalType struct {
	time       *timeFormat
	decimal    *decimal
	isUUID     bool
	isDuration bool
}

// timeFormat is the JSON form of a date, a time of day or a timestamp.
type timeFormat struct {
	kind   kind
	unit   time.Duration
	layout string
}

const (
	day           = 24 * time.Hour
	secondsPerDay = int64(day / time.Second)
	localLayout   = "2006-01-02T15:04:05.999999999"
	clockLayout   = "15:04:05.999999999"
)

var timeFormats = map[string]*timeFormat{
	"date":                   {kindInt, day, time.DateOnly},
	"time-millis":            {kindInt, time.Millisecond, clockLayout},
	"time-micros":            {kindLong, time.Microsecond, clockLayout},
	"timestamp-millis":       {kindLong, time.Millisecond, time.RFC3339Nano},
	"timestamp-micros":       {kindLong, time.Microsecond, time.RFC3339Nano},
	"timestamp-nanos":        {kindLong, time.Nanosecond, time.RFC3339Nano},
	"local-timestamp-millis": {kindLong, time.Millisecond, localLayout},
	"local-timestamp-micros": {kindLong, time.Microsecond, localLayout},
	"local-timestamp-nanos":  {kindLong, time.Nanosecond, localLayout},
}

// logicalTypeOf ignores a logical type that is unknown or invalid, as the specification requires.
func logicalTypeOf(n *node) logicalType {
	name, _ := n.attributes.get("logicalType").(string)
	if format := timeFormats[name]; format != nil && format.kind == n.kind {
		return logicalType{time: format}
	}
	if name == "decimal" {
		return logicalType{decimal: decimalOf(n)}
	}
	return logicalType{isUUID: name == "uuid" && n.size == 16, isDuration: name == "duration" && n.size == 12}
}

func (l logicalType) appendInteger(out []byte, number int64) []byte {
	if l.time != nil {
		if t := l.time.instant(number); l.time.canFormat(t) {
			return append(t.AppendFormat(append(out, '"'), l.time.layout), '"')
		}
	}
	return strconv.AppendInt(out, number, 10)
}

func (f *timeFormat) instant(number int64) time.Time {
	if f.unit == day {
		return time.Unix(number*secondsPerDay, 0).UTC()
	}
	perSecond := int64(time.Second / f.unit)
	return time.Unix(number/perSecond, number%perSecond*int64(f.unit)).UTC()
}

func (f *timeFormat) canFormat(t time.Time) bool {
	if f.layout == clockLayout {
		return 0 <= t.Unix() && t.Unix() < secondsPerDay
	}
	return 1 <= t.Year() && t.Year() <= 9999
}

func (f *timeFormat) parse(text string) (int64, error) {
	t, err := f.parseSpelling(text)
	if err != nil {
		example := time.Date(2025, time.March, 31, 14, 30, 0, 0, time.UTC).Format(f.layout)
		expected := fmt.Sprintf("expected a number or a text such as %q, got %s", example, describe(text))
		if errors.Is(err, datetime.ErrUnknownSpelling) {
			return 0, errors.New(expected)
		}
		return 0, fmt.Errorf("%s: %w", expected, err)
	}
	number := t.Unix() / secondsPerDay
	if f.unit != day {
		number = t.Unix()*int64(time.Second/f.unit) + int64(t.Nanosecond())/int64(f.unit)
	}
	if !f.instant(number).Equal(t) {
		return 0, fmt.Errorf("%s is out of range or more precise than %s", describe(text), f.unit)
	}
	return number, nil
}

// parseSpelling takes all spellings of package datetime. Only a timestamp may have a zone.
func (f *timeFormat) parseSpelling(text string) (time.Time, error) {
	if f.layout == clockLayout {
		return datetime.Parse("1970-01-01 "+cmp.Or(strings.TrimSpace(text), "?"), nil)
	}
	if t, err := time.Parse(f.layout, text); err == nil {
		return t, nil
	}
	if f.layout == time.RFC3339Nano {
		return datetime.Parse(text, time.Local)
	}
	return datetime.Parse(text, nil)
}

func (l logicalType) appendBytes(out, data []byte) []byte {
	switch {
	case l.decimal != nil:
		return l.decimal.appendJSON(out, data)
	case l.isUUID:
		return fmt.Appendf(out, `"%x-%x-%x-%x-%x"`, data[:4], data[4:6], data[6:8], data[8:10], data[10:])
	case l.isDuration:
		d := avro.DurationFromBytes(data)
		return fmt.Appendf(out, `{"months":%d,"days":%d,"milliseconds":%d}`, d.Months, d.Days, d.Milliseconds)
	}
	return appendQuoted(out, data, true)
}

// parseBytes is the inverse of appendBytes. size is that of a fixed, and 0 for bytes. isAvroJSON says
// that the value is known to be in Avro's JSON encoding.
func (l logicalType) parseBytes(value any, size int, isAvroJSON bool) ([]byte, error) {
	switch {
	case l.decimal != nil:
		return l.decimal.parse(value, size, isAvroJSON)
	case l.isUUID:
		text, _ := value.(string)
		data, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
		if err != nil || len(data) != size {
			return nil, fmt.Errorf("expected a UUID, got %s", describe(value))
		}
		return data, nil
	case l.isDuration:
		return parseDuration(value)
	}
	return parseRaw(value)
}

func parseDuration(value any) (data []byte, err error) {
	members, _ := value.(object)
	err = errors.New("expected an object with the whole numbers months, days and milliseconds")
	if len(members) != 3 {
		return nil, err
	}
	for _, key := range []string{"months", "days", "milliseconds"} {
		text, _ := members.get(key).(json.Number)
		number, invalid := strconv.ParseUint(string(text), 10, 32)
		if invalid != nil {
			return nil, err
		}
		data = binary.LittleEndian.AppendUint32(data, uint32(number))
	}
	return data, nil
}

// parseRaw reads a string in which each code point is one byte.
func parseRaw(value any) ([]byte, error) {
	text, ok := value.(string)
	if !ok {
		return nil, fmt.Errorf("expected a string of bytes, got %s", describe(value))
	}
	data := make([]byte, 0, len(text))
	for _, r := range text {
		if r > 0xff {
			return nil, fmt.Errorf(`expected bytes from \u0000 to \u00FF, got the character %q`, r)
		}
		data = append(data, byte(r))
	}
	return data, nil
}
