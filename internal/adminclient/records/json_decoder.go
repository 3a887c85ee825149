package records

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/go-faster/jx"

	"github.com/chronik-go/chronik/internal/lazy"
)

// decoder reads the fields of records with jx, because one goroutine parses the whole input. For a typical
// line encoding/json takes eight times as long, and goccy/go-json and jsontext take half as long again.
type decoder struct {
	tokens jx.Decoder
	err    error // The first error.
	blocks *blocks

	source   []byte
	verbatim [][]byte // The parts of the source whose escapes are not decoded.
}

// decode calls read for a source that must be one JSON value. The results do not refer to the source.
func (d *decoder) decode(source []byte, read func()) error {
	if !utf8.Valid(source) {
		return errors.New("it is no UTF-8: bytes that are no text belong in value_base64")
	}
	d.blocks.reserve(len(source))
	d.tokens.ResetBytes(source)
	d.source, d.verbatim, d.err = source, d.verbatim[:0], nil
	start := len(d.blocks.bytes)
	switch read(); {
	case d.err != nil:
		return d.err
	case d.tokens.Skip() != io.EOF:
		return errTrailing
	case bytes.IndexByte(source, '\\') >= 0 && bytes.Contains(d.blocks.bytes[start:], []byte("\ufffd")) &&
		halfPairs(source) > halfPairs(bytes.Join(d.verbatim, nil)):
		return errors.New(`a \u escape is half a surrogate pair: bytes that are no text belong in value_base64`)
	}
	return nil
}

// These expressions find the escapes that jx silently turns into U+FFFD.
var (
	wholeEscapes = lazy.Regexp(`(?i)\\\\|\\ud[89ab]..\\ud[c-f]..`)
	halfPair     = lazy.Regexp(`(?i)\\ud[89a-f]`)
)

func halfPairs(source []byte) int {
	return len(halfPair().FindAll(wholeEscapes().ReplaceAll(source, nil), -1))
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err = err
	}
}

// check rewords an error of jx for the author of the input.
func (d *decoder) check(err error) {
	switch {
	case err == nil || d.err != nil:
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		d.err = errUnclosed
	default: // jx names only the byte, and not what is wrong with it.
		d.err = fmt.Errorf("it is not valid JSON: %w", cmp.Or(json.Unmarshal(d.source, new(any)), err))
	}
}

func (d *decoder) object(member func(name []byte)) {
	d.check(d.tokens.ObjBytes(func(_ *jx.Decoder, name []byte) error {
		member(name)
		return d.err
	}))
}

func (d *decoder) array(element func()) {
	d.check(d.tokens.Arr(func(*jx.Decoder) error {
		element()
		return d.err
	}))
}

// value returns the next value as it is in the source.
func (d *decoder) value() []byte {
	d.tokens.Next() // It skips white space.
	source, err := d.tokens.Raw()
	d.check(err)
	d.verbatim = append(d.verbatim, source)
	return source
}

// keep takes content that was appended to the free part of the block.
func (d *decoder) keep(content []byte, err error) text {
	d.check(err)
	return text{given: true, bytes: d.blocks.keep(content)}
}

func (d *decoder) text() text {
	switch free := d.blocks.free(); d.tokens.Next() {
	case jx.Null:
		d.value()
		return text{given: true}
	case jx.String:
		return d.keep(d.tokens.StrAppend(free))
	default:
		source := d.value()
		if d.err != nil || isCompact(source) {
			return d.keep(append(free, source...), nil)
		}
		compact := bytes.NewBuffer(free)
		err := json.Compact(compact, source)
		return d.keep(compact.Bytes(), err)
	}
}

// isCompact reports whether valid JSON surely has no white space between its tokens, where it would follow or
// precede punctuation. json.Compact takes a sixth of the time of a whole write.
func isCompact(source []byte) bool {
	isEdge := func(i int) bool {
		return i < 0 || i == len(source) || strings.IndexByte("{}[],:", source[i]) >= 0
	}
	for i, c := range source {
		if c < ' ' || c == ' ' && (isEdge(i-1) || isEdge(i+1)) {
			return false
		}
	}
	return true
}

func (d *decoder) encoded() encoded {
	if d.tokens.Next() != jx.String {
		d.fail(fmt.Errorf("%.40s is not base64", d.value()))
	}
	source, err := d.tokens.StrBytes()
	d.check(err)
	content, err := base64.StdEncoding.AppendDecode(d.blocks.free(), source)
	if err != nil {
		d.fail(fmt.Errorf("%.40q is not base64", source))
	}
	return encoded{d.keep(content, err)}
}

// line reads an object. Names may be in any letter case, and of one that comes twice the last value counts.
func (d *decoder) line(into *toolLine) {
	d.object(func(name []byte) {
		if !d.field(name, into) && !d.field(bytes.ToLower(name), into) {
			d.fail(fmt.Errorf("a record has no field %.100q, only key, value, headers, time and partition; "+
				`put your own fields into "value"`, name))
		}
	})
}

// field reads the value of a member, or reports that the name is unknown. The fields with which kcat and rpk
// report that a value is left out (payload_error, value_size) are deliberately unknown.
func (d *decoder) field(name []byte, into *toolLine) bool {
	switch string(name) {
	case "topic":
		into.Topic = d.text()
	case "partition":
		d.fail(into.Partition.parse(d.value()))
	case "offset":
		d.fail(into.Offset.parse(d.value()))
	case "time":
		into.Time = d.text()
	case "headers":
		into.Headers = d.headers()
	case "key":
		into.Key = d.text()
	case "key_base64":
		into.KeyBase64 = d.encoded()
	case "value":
		into.Value = d.text()
	case "value_base64":
		into.ValueBase64 = d.encoded()
	case "payload":
		into.Payload = d.text()
	case "ts":
		into.TS = d.text()
	case "timestamp":
		into.Timestamp = d.text()
	case "key_decoded":
		into.Decoded.key = slices.Clone(d.value())
	case "value_decoded":
		into.Decoded.value = slices.Clone(d.value())
	case "decoded_crc":
		into.Decoded.crc = d.text().bytes
	case "tstype", "broker", "key_schema_id", "value_schema_id", "key_schema_guid", "value_schema_guid",
		"key_decode_error", "value_decode_error":
		d.value()
	default:
		return false
	}
	return true
}

var errHeaders = errors.New(`headers must be [{"key":"a","value":"b"}], ["a","b"] or {"a":"b"}`)

// headers reads a list of objects with key and value, kcat's list of alternating names and values, or an
// object that maps each name to a value or to a list of values.
func (d *decoder) headers() (all headers) {
	if kind := d.tokens.Next(); kind == jx.Object {
		return d.headersByName()
	} else if kind != jx.Array {
		if d.value(); kind != jx.Null {
			d.fail(errHeaders)
		}
		return nil
	}
	var flat []text
	d.array(func() {
		switch kind := d.tokens.Next(); {
		case flat == nil && kind == jx.Object:
			all = append(all, d.header())
		case flat == nil && kind == jx.Array:
			d.fail(errHeaders)
		default:
			flat = append(flat, d.text())
		}
	})
	if len(flat)%2 != 0 || flat != nil && all != nil {
		d.fail(errHeaders)
		return nil
	}
	for pair := range slices.Chunk(flat, 2) {
		all = append(all, header{Key: pair[0], Value: pair[1]})
	}
	return all
}

func (d *decoder) header() (one header) {
	d.object(func(name []byte) {
		switch {
		case bytes.EqualFold(name, []byte("key")):
			one.Key = d.text()
		case bytes.EqualFold(name, []byte("value")):
			one.Value = d.text()
		case bytes.EqualFold(name, []byte("key_base64")):
			one.KeyBase64 = d.encoded()
		case bytes.EqualFold(name, []byte("value_base64")):
			one.ValueBase64 = d.encoded()
		default:
			d.fail(errHeaders)
		}
	})
	return one
}

func (d *decoder) headersByName() (all headers) {
	nameBytes := 0
	d.object(func(name []byte) {
		key := d.keep(append(d.blocks.free(), name...), nil)
		add := func() {
			if nameBytes += len(name); nameBytes > maxRecordBytes { // Each value repeats the name.
				d.fail(errTooLong)
			}
			all = append(all, header{Key: key, Value: d.text()})
		}
		if d.tokens.Next() == jx.Array {
			d.array(add)
		} else {
			add()
		}
	})
	return all
}
