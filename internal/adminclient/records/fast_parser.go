package records

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// fastParser parses the lines that read --json prints, and most that other programs write. It exists because
// encoding/json takes about three times as long for a typical line, and one goroutine parses the whole input.
// It reports no errors: any invalid or unusual line is left to encoding/json. FuzzFastParser checks that both
// agree.
type fastParser struct{ rest []byte }

// parse fills in a line, or returns false.
func (q *fastParser) parse(source []byte, into *line) bool {
	q.rest = source
	seen, first := 0, true
	if !q.consume('{') {
		return false
	}
	for !q.consume('}') {
		if !first && !q.consume(',') {
			return false
		}
		first = false
		name, ok := q.name()
		if !ok {
			return false
		}
		field := 0
		switch string(name) {
		case "topic":
			field, ok = 1, q.text(&into.Topic)
		case "partition":
			field, into.Partition.given = 2, true
			into.Partition.value, ok = q.number(32)
		case "offset":
			field, into.Offset.given = 4, true
			into.Offset.value, ok = q.number(64)
		case "time":
			field, ok = 8, q.text(&into.Time)
		case "headers":
			field, ok = 16, q.headers(into)
		case "key":
			field, ok = 32, q.text(&into.Key)
		case "key_base64":
			field, ok = 64, q.encoded(&into.KeyBase64)
		case "value":
			field, ok = 128, q.text(&into.Value)
		case "value_base64":
			field, ok = 256, q.encoded(&into.ValueBase64)
		default:
			return false
		}
		if !ok || seen&field != 0 { // of a name that comes twice the decoder knows which one counts
			return false
		}
		seen |= field
	}
	return len(q.rest) == 0
}

// consume skips blanks and then the character, if it is next.
func (q *fastParser) consume(next byte) bool {
	for len(q.rest) > 0 && q.rest[0] == ' ' {
		q.rest = q.rest[1:]
	}
	if len(q.rest) == 0 || q.rest[0] != next {
		return false
	}
	q.rest = q.rest[1:]
	return true
}

// name reads a name with its colon and the blanks behind it.
func (q *fastParser) name() ([]byte, bool) {
	name, plain := q.quoted()
	if !plain || !q.consume(':') {
		return nil, false
	}
	for len(q.rest) > 0 && q.rest[0] == ' ' {
		q.rest = q.rest[1:]
	}
	return name, true
}

// quoted returns what stands between quotes: a part of the line, or a copy if there are backslashes in it.
func (q *fastParser) quoted() ([]byte, bool) {
	if !q.consume('"') {
		return nil, false
	}
	var copied []byte
	from := 0 // of what was not copied
	for i := 0; i < len(q.rest); i++ {
		switch b := q.rest[i]; {
		case b == '"':
			text := q.rest[from:i:i]
			if copied != nil {
				text = append(copied, text...)
			}
			q.rest = q.rest[i+1:]
			return text, true
		case b < ' ':
			return nil, false
		case b == '\\':
			plain, size := decodeEscape(q.rest[i:])
			if size == 0 {
				return nil, false
			}
			copied = utf8.AppendRune(append(copied, q.rest[from:i]...), plain)
			i += size - 1
			from = i + 1
		}
	}
	return nil, false
}

// decodeEscape returns the character and the length of the escape sequence at the start of text. The length
// is 0 if the sequence is invalid or is half of a surrogate pair without the other half.
func decodeEscape(text []byte) (rune, int) {
	if len(text) > 1 && escapedBytes[text[1]] != 0 {
		return rune(escapedBytes[text[1]]), 2
	}
	first, size := decodeUTF16Escape(text)
	if !utf16.IsSurrogate(first) {
		return first, size
	}
	second, _ := decodeUTF16Escape(text[size:])
	if pair := utf16.DecodeRune(first, second); pair != utf8.RuneError {
		return pair, 2 * size
	}
	return 0, 0
}

func decodeUTF16Escape(text []byte) (rune, int) {
	const size = len(`\u0000`)
	if len(text) >= size && string(text[:2]) == `\u` {
		if unit, err := strconv.ParseUint(string(text[2:size]), 16, 16); err == nil {
			return rune(unit), size
		}
	}
	return 0, 0
}

// escapedBytes has what a letter behind a backslash stands for.
var escapedBytes = [256]byte{
	'"': '"', '\\': '\\', '/': '/', 'n': '\n', 'r': '\r', 't': '\t', 'b': '\b', 'f': '\f',
}

// number reads a whole number of so many bits.
func (q *fastParser) number(bits int) (int64, bool) {
	end := 0
	for end < len(q.rest) && (q.rest[end] >= '0' && q.rest[end] <= '9' || q.rest[end] == '-') {
		end++
	}
	if end > 1 && (q.rest[0] == '0' || q.rest[0] == '-') { // JSON has no 007, and what is below zero is rare
		return 0, false
	}
	number, err := strconv.ParseInt(string(q.rest[:end]), 10, bits)
	q.rest = q.rest[end:]
	return number, err == nil
}

var null = []byte("null")

// text reads null, a string, an object or a whole number.
func (q *fastParser) text(into *text) (ok bool) {
	into.given = true
	switch start := q.rest; {
	case len(start) == 0:
	case start[0] == '"':
		into.bytes, ok = q.quoted()
	case bytes.HasPrefix(start, null):
		q.rest, ok = start[len(null):], true
	case start[0] == '{':
		var compact bytes.Buffer
		end, err := scanBraces(start, new(0))
		ok = err == nil && json.Compact(&compact, start[:end]) == nil
		into.bytes, q.rest = compact.Bytes(), start[end:]
	default:
		_, ok = q.number(64)
		into.bytes = start[:len(start)-len(q.rest)]
	}
	return ok
}

func (q *fastParser) encoded(into *encoded) bool {
	text, ok := q.quoted()
	if !ok {
		return false
	}
	into.given, into.bytes = true, make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	size, err := base64.StdEncoding.Decode(into.bytes, text)
	into.bytes = into.bytes[:size]
	return err == nil
}

func (q *fastParser) headers(into *line) bool {
	if !q.consume('[') {
		return false
	}
	for !q.consume(']') {
		if len(into.Headers) > 0 && !q.consume(',') {
			return false
		}
		var one header
		if !q.header(&one) {
			return false
		}
		into.Headers = append(into.Headers, one)
	}
	return true
}

// header reads a key and a value in this order, which is that of read --json.
func (q *fastParser) header(into *header) bool {
	if !q.consume('{') || !q.either("key", &into.Key, &into.KeyBase64) {
		return false
	}
	return q.consume(',') && q.either("value", &into.Value, &into.ValueBase64) && q.consume('}')
}

func (q *fastParser) either(name string, plain *text, base64 *encoded) bool {
	got, ok := q.name()
	switch {
	case !ok:
		return false
	case string(got) == name:
		return q.text(plain)
	case string(got) == name+"_base64":
		return q.encoded(base64)
	}
	return false
}
