package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/chronik-go/chronik/internal/schema"
)

// Nulls and records take no bytes of a payload, so its size alone bounds neither the number of values nor
// the size of the JSON. These limits do.
const (
	maxDepth         = 1000
	baseValues       = 4096
	valuesPerByte    = 32
	baseJSONBytes    = 16 << 20
	jsonBytesPerByte = 64
)

var (
	errTruncated = errors.New("the payload ends within the value")
	errTooDeep   = fmt.Errorf("%w: the nesting is more than %d levels deep", schema.ErrLimit, maxDepth)
	errExpansion = fmt.Errorf("%w: the value is far larger than its payload", schema.ErrLimit)
)

// decoder reads Avro's binary encoding, and writes JSON if wantJSON is set.
type decoder struct {
	rest         []byte
	valuesLeft   int64
	wantJSON     bool
	out          []byte
	maxJSONBytes int64
}

func (p *parsed) Validate(payload []byte) error {
	_, err := p.decode(payload, false)
	return err
}

func (p *parsed) Decode(payload []byte) ([]byte, error) { return p.decode(payload, true) }

func (p *parsed) decode(payload []byte, wantJSON bool) ([]byte, error) {
	size := int64(len(payload))
	d := decoder{
		rest: payload, wantJSON: wantJSON,
		valuesLeft: baseValues + valuesPerByte*size, maxJSONBytes: baseJSONBytes + jsonBytesPerByte*size,
	}
	if p.root.kind == kindBytes { // Confluent's serializers write such a payload without a length.
		d.writeBytes(p.root, payload)
		return d.out, nil
	}
	if err := d.value(p.root, 0); err != nil {
		return nil, within(p.root.shortName(), err)
	}
	if len(d.rest) > 0 {
		return nil, fmt.Errorf("the value ends after %d of the payload's %d bytes", len(payload)-len(d.rest), size)
	}
	return d.out, nil
}

func (d *decoder) value(n *node, depth int) error {
	if depth > maxDepth {
		return errTooDeep
	}
	if d.valuesLeft--; d.valuesLeft < 0 || int64(len(d.out)) > d.maxJSONBytes {
		return errExpansion
	}
	switch n.kind {
	case kindNull:
		d.write("null")
		return nil
	case kindBoolean:
		return d.boolean()
	case kindInt, kindLong:
		return d.integer(n)
	case kindFloat:
		return d.float(32)
	case kindDouble:
		return d.float(64)
	case kindString:
		text, err := d.text()
		if d.wantJSON {
			d.out = appendQuoted(d.out, text, false)
		}
		return err
	case kindBytes, kindFixed:
		return d.bytes(n)
	case kindEnum:
		i, err := d.index(n, len(n.symbols))
		if err == nil && d.wantJSON {
			d.out = appendQuoted(d.out, n.symbols[i], false)
		}
		return err
	case kindUnion:
		return d.union(n, depth+1)
	case kindRecord:
		return d.record(n, depth+1)
	case kindArray:
		return d.blocks(n, "[", "]", depth+1)
	}
	return d.blocks(n, "{", "}", depth+1)
}

func (d *decoder) write(text string) {
	if d.wantJSON {
		d.out = append(d.out, text...)
	}
}

func (d *decoder) take(length int64) ([]byte, error) {
	if length < 0 {
		return nil, fmt.Errorf("the length %d is negative", length)
	}
	if length > int64(len(d.rest)) {
		return nil, errTruncated
	}
	taken := d.rest[:length]
	d.rest = d.rest[length:]
	return taken, nil
}

func (d *decoder) long() (int64, error) {
	number, length := binary.Varint(d.rest)
	if length == 0 {
		return 0, errTruncated
	}
	if length < 0 {
		return 0, errors.New("a number has more than 64 bits")
	}
	d.rest = d.rest[length:]
	return number, nil
}

func (d *decoder) index(n *node, count int) (int, error) {
	i, err := d.long()
	if err == nil && (i < 0 || i >= int64(count)) {
		err = fmt.Errorf("the %s has no index %d", n, i)
	}
	return int(i), err
}

func (d *decoder) boolean() error {
	data, err := d.take(1)
	if err != nil {
		return err
	}
	if data[0] > 1 {
		return fmt.Errorf("the byte %d is not a boolean", data[0])
	}
	d.write(strconv.FormatBool(data[0] == 1))
	return nil
}

func (d *decoder) integer(n *node) error {
	number, err := d.long()
	if n.kind == kindInt && number != int64(int32(number)) {
		return fmt.Errorf("%d is out of range for an int", number)
	}
	if d.wantJSON {
		d.out = n.logical.appendInteger(d.out, number)
	}
	return err
}

func (d *decoder) float(bits int) error {
	data, err := d.take(int64(bits / 8))
	if err != nil || !d.wantJSON {
		return err
	}
	number := float64(math.Float32frombits(binary.LittleEndian.Uint32(data)))
	if bits == 64 {
		number = math.Float64frombits(binary.LittleEndian.Uint64(data))
	}
	switch size := math.Abs(number); {
	case math.IsNaN(number):
		d.write(`"NaN"`)
	case math.IsInf(number, 1):
		d.write(`"Infinity"`)
	case math.IsInf(number, -1):
		d.write(`"-Infinity"`)
	case size == 0 || 1e-6 <= size && size < 1e21:
		d.out = strconv.AppendFloat(d.out, number, 'f', -1, bits)
	default:
		d.out = strconv.AppendFloat(d.out, number, 'e', -1, bits)
	}
	return nil
}

func (d *decoder) text() ([]byte, error) {
	length, err := d.long()
	if err != nil {
		return nil, err
	}
	text, err := d.take(length)
	if !utf8.Valid(text) {
		return nil, errors.New("the string is not valid UTF-8")
	}
	return text, err
}

func (d *decoder) bytes(n *node) (err error) {
	length := int64(n.size)
	if n.kind == kindBytes {
		if length, err = d.long(); err != nil {
			return err
		}
	}
	data, err := d.take(length)
	if err == nil {
		d.writeBytes(n, data)
	}
	return err
}

func (d *decoder) writeBytes(n *node, data []byte) {
	if d.wantJSON {
		d.out = n.logical.appendBytes(d.out, data)
	}
}

func (d *decoder) record(n *node, depth int) error {
	d.write("{")
	for i := range n.fields {
		f := &n.fields[i]
		if d.wantJSON {
			d.out = appendKey(d.out, f.name)
		}
		if err := d.value(f.node, depth); err != nil {
			return within("."+f.name, err)
		}
	}
	d.write("}")
	return nil
}

func (d *decoder) union(n *node, depth int) error {
	i, err := d.index(n, len(n.branches))
	if err != nil {
		return err
	}
	branch := n.branches[i]
	if !d.wantJSON || !d.needsTag(n, branch) {
		return d.value(branch, depth)
	}
	d.out = appendKey(append(d.out, '{'), branch.name)
	err = d.value(branch, depth)
	d.write("}")
	return err
}

// needsTag reports whether Encode needs the name of the branch to restore the next value: the union has
// several branches besides null, or the value is an object that could be mistaken for a tagged one.
func (d *decoder) needsTag(union, branch *node) bool {
	firstKey := ""
	switch {
	case branch.kind == kindNull:
		return false
	case union.soleBranch() == nil:
		return true
	case len(branch.fields) == 1:
		firstKey = branch.fields[0].name
	case branch.kind == kindMap:
		ahead := decoder{rest: d.rest}
		if count, _, err := ahead.blockHeader(); err == nil && count == 1 {
			key, _ := ahead.text() // An error recurs when the map is read.
			firstKey = string(key)
		}
	}
	_, isTag := union.positions[firstKey]
	return isTag
}

// blockHeader returns the number of items in the next block, and its size in bytes, or -1 if it has none.
func (d *decoder) blockHeader() (count, size int64, err error) {
	if count, err = d.long(); count >= 0 {
		return count, -1, err
	}
	if size, err = d.long(); size < 0 || count == math.MinInt64 {
		err = errors.New("a block has an invalid count or size")
	}
	return -count, size, err
}

// blocks reads an array or a map.
func (d *decoder) blocks(n *node, opening, closing string, depth int) error {
	d.write(opening)
	for position := 0; ; {
		count, size, err := d.blockHeader()
		if err != nil || count == 0 {
			d.write(closing)
			return err
		}
		before := len(d.rest)
		for range count {
			if err := d.item(n, position, depth); err != nil {
				return err
			}
			position++
		}
		if read := int64(before - len(d.rest)); size >= 0 && size != read {
			return fmt.Errorf("a block of %d bytes declares a size of %d", read, size)
		}
	}
}

func (d *decoder) item(n *node, position, depth int) error {
	if n.kind == kindArray {
		if position > 0 {
			d.write(",")
		}
		if err := d.value(n.element, depth); err != nil {
			return within(indexStep(position), err)
		}
		return nil
	}
	key, err := d.text()
	if err != nil {
		return err
	}
	if d.wantJSON {
		d.out = appendKey(d.out, key)
	}
	if err := d.value(n.element, depth); err != nil {
		return within(keyStep(string(key)), err)
	}
	return nil
}

func indexStep(position int) string { return "[" + strconv.Itoa(position) + "]" }
func keyStep(key string) string     { return "[" + describe(key) + "]" }
