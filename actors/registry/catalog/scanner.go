package catalog

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
)

var errNotObject = errors.New("not a JSON object")

// scanner reads the fields of a JSON object in one pass and without allocating. Decoding dominates the time
// to load the topic, and JSON libraries pass over each schema three times: to validate it, to find its
// end and to unescape it. Whatever is rare in a record is left to encoding/json.
type scanner struct {
	rest       []byte
	name, text []byte // buffers for unescaped strings
}

// field is valid until the scanner reads the next one.
type field struct {
	name []byte
	raw  []byte // the value as JSON
	text []byte // the value, if it is a string
}

func (f field) isString() bool { return f.raw[0] == '"' }

func (f field) int32() (int32, bool) {
	n, err := strconv.ParseInt(string(f.raw), 10, 32)
	return int32(n), err == nil
}

// eachField calls accept for the fields that are not null, and fails if it returns false.
func (s *scanner) eachField(data []byte, accept func(field) bool) error {
	s.rest = data
	defer func() { s.rest = nil }()
	if !s.skip('{') {
		return errNotObject
	}
	for isFirst := true; !s.skip('}'); isFirst = false {
		if !isFirst && !s.skip(',') || !s.readString(&s.name) || !s.skip(':') {
			return errNotObject
		}
		start := s.rest
		if !s.readString(&s.text) && !s.skipValue() {
			return errNotObject
		}
		f := field{s.name, start[:len(start)-len(s.rest)], s.text}
		if f.raw[0] != 'n' && !accept(f) {
			return fmt.Errorf("the field %s cannot be %.40q", f.name, f.raw)
		}
	}
	if len(s.rest) > 0 {
		return errNotObject
	}
	return nil
}

// skip consumes c and the white space around it, if c is next.
func (s *scanner) skip(c byte) bool {
	if s.rest = trimSpace(s.rest); len(s.rest) == 0 || s.rest[0] != c {
		return false
	}
	s.rest = trimSpace(s.rest[1:])
	return true
}

func trimSpace(b []byte) []byte {
	for len(b) > 0 && b[0] <= ' ' && (b[0] == ' ' || b[0] == '\n' || b[0] == '\t' || b[0] == '\r') {
		b = b[1:]
	}
	return b
}

var shortEscapes = [256]byte{
	'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t',
}

// readString consumes a string and unescapes it into a buffer, if a valid string is next.
func (s *scanner) readString(buffer *[]byte) bool {
	in := s.rest
	if *buffer = (*buffer)[:0]; len(in) == 0 || in[0] != '"' {
		return false
	}
	out := slices.Grow(*buffer, len(in))[:len(in)]
	length, isDecoded := 0, true
	for i := 1; i < len(in); i++ {
		i, length = copyPlain(in, out, i, length)
		c := in[i]
		if c == '\\' && i+1 < len(in) {
			i++
			if c = shortEscapes[in[i]]; c == 0 {
				isDecoded = false
			}
		} else if c < ' ' {
			return false
		} else if c == '"' {
			if !isDecoded {
				var text string
				if json.Unmarshal(in[:i+1], &text) != nil {
					return false
				}
				out, length = append(out[:0], text...), len(text)
			}
			*buffer, s.rest = out[:length], in[i+1:]
			return true
		}
		out[length] = c
		length++
	}
	return false
}

// copyPlain copies ordinary characters and escaped quotes from in[from:] to out[to:], eight bytes at a time.
// It stops before the end of in or at any other character, and returns the new positions.
func copyPlain(in, out []byte, from, to int) (int, int) {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for from+9 < len(in) {
		word := binary.LittleEndian.Uint64(in[from : from+8])
		binary.LittleEndian.PutUint64(out[to:to+8], word)
		// A subtraction sets the high bit of the first quote, backslash or control character.
		special := (((word ^ ones*'"') - ones) | ((word ^ ones*'\\') - ones) | (word - ones*' ')) &^ word & highBits
		plain := bits.TrailingZeros64(special) >> 3
		if from, to = from+plain, to+plain; special == 0 {
			continue
		}
		if in[from] != '\\' || in[from+1] != '"' {
			break
		}
		out[to] = '"'
		from, to = from+2, to+1
	}
	return from, to
}

// skipValue consumes a value that is not a string, if a valid one is next.
func (s *scanner) skipValue() bool {
	depth, inString, isDigits := 0, false, true
	for i := 0; i < len(s.rest); i++ {
		c := s.rest[i]
		switch {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case depth == 0 && (c == ',' || c == '}' || c <= ' '):
			value := s.rest[:i]
			s.rest = s.rest[i:]
			return isDigits && i > 0 && value[0] != '0' || string(value) == "false" || json.Valid(value)
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
		isDigits = isDigits && '0' <= c && c <= '9'
	}
	return false
}
