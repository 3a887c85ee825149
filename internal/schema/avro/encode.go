package avro

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/chronik-go/chronik/internal/schema"
)

// Defaults that contain defaults, and untagged unions within unions, can take exponential time. An encoder
// therefore counts steps: one for each value, field and byte of text, and more for a branch that fails.
const (
	baseEncodingSteps    = 1 << 20
	encodingStepsPerByte = 64
	failedBranchSteps    = 32
)

var errEncodingSteps = fmt.Errorf("%w: the value has too many nested defaults or untagged unions",
	schema.ErrLimit)

// encoder converts JSON values to Avro's binary encoding.
type encoder struct {
	out       []byte
	stepsLeft int64
	inDefault bool // A default has no tags, and the values of logical types are those of the underlying type.

	isAvroJSON bool // The whole text is in Avro's JSON encoding.
}

func newEncoder(inputBytes int) *encoder {
	return &encoder{out: []byte{}, stepsLeft: baseEncodingSteps + encodingStepsPerByte*int64(inputBytes)}
}

func (p *parsed) Encode(text []byte, message string) ([]byte, error) {
	return p.encode(text, message, false)
}

// EncodeAvroJSON is like Encode for a text in the JSON encoding of Avro's specification, in which a decimal
// is a string of bytes.
func (p *parsed) EncodeAvroJSON(text []byte) ([]byte, error) { return p.encode(text, "", true) }

func (p *parsed) encode(text []byte, message string, isAvroJSON bool) ([]byte, error) {
	if message != "" {
		return nil, fmt.Errorf("the message %q cannot be selected: only Protobuf schemas have messages", message)
	}
	value, err := parseJSON(text, maxDepth+1)
	if err != nil {
		return nil, err
	}
	e := newEncoder(len(text) + p.textBytes)
	e.isAvroJSON = isAvroJSON
	if err := e.value(p.root, value, 0); err != nil {
		return nil, within(p.root.shortName(), err)
	}
	if p.root.kind == kindBytes { // Confluent's deserializers expect such a payload without a length.
		_, length := binary.Varint(e.out)
		return e.out[length:], nil
	}
	if err := p.Validate(e.out); err != nil { // The payload must be within the limits of the decoder.
		return nil, err
	}
	return e.out, nil
}

func mismatch(n *node, value any) error { return fmt.Errorf("expected %s, got %s", n, describe(value)) }

func (e *encoder) value(n *node, value any, depth int) error {
	if depth > maxDepth {
		return errTooDeep
	}
	if e.stepsLeft -= int64(1 + len(scalarText(value))); e.stepsLeft < 0 {
		return errEncodingSteps
	}
	switch n.kind {
	case kindUnion:
		return e.union(n, value, depth+1)
	case kindInt, kindLong:
		return e.integer(n, value)
	case kindFloat, kindDouble:
		return e.float(n, value)
	case kindBytes, kindFixed:
		return e.bytes(n, value)
	case kindString, kindEnum:
		return e.text(n, value)
	case kindArray:
		return e.array(n, value, depth+1)
	case kindMap:
		return e.entries(n, value, depth+1)
	case kindRecord:
		return e.record(n, value, depth+1)
	}
	switch {
	case n.kind == kindNull && value == nil:
	case n.kind == kindBoolean && value == false:
		e.out = append(e.out, 0)
	case n.kind == kindBoolean && value == true:
		e.out = append(e.out, 1)
	default:
		return mismatch(n, value)
	}
	return nil
}

// scalarText returns the text of a string or a number, and nothing for other values.
func scalarText(value any) string {
	if number, ok := value.(json.Number); ok {
		return string(number)
	}
	text, _ := value.(string)
	return text
}

func (e *encoder) count(number int) { e.out = binary.AppendVarint(e.out, int64(number)) }

func (e *encoder) integer(n *node, value any) error {
	if text, ok := value.(string); ok && n.logical.time != nil && !e.inDefault {
		number, err := n.logical.time.parse(text)
		e.out = binary.AppendVarint(e.out, number)
		return err
	}
	text, _ := value.(json.Number)
	number, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil && !e.inDefault {
		if whole, ok := parseScaled(string(text), 0, len("9223372036854775807")); ok && whole.IsInt64() {
			number, err = whole.Int64(), nil
		}
	}
	if errors.Is(err, strconv.ErrRange) || n.kind == kindInt && number != int64(int32(number)) {
		return fmt.Errorf("%s is out of range for the type %s", describe(value), n)
	}
	if err != nil {
		return mismatch(n, value)
	}
	e.out = binary.AppendVarint(e.out, number)
	return nil
}

func (e *encoder) float(n *node, value any) error {
	if _, ok := value.(json.Number); !ok && value != "NaN" && value != "Infinity" && value != "-Infinity" {
		return mismatch(n, value)
	}
	bits := 64
	if n.kind == kindFloat {
		bits = 32
	}
	number, err := strconv.ParseFloat(scalarText(value), bits)
	if err != nil && !e.inDefault {
		return fmt.Errorf("%s is out of range for the type %s", describe(value), n)
	}
	if math.IsNaN(number) {
		number = math.Float64frombits(0x7ff8 << 48) // The specification requires Java's bits, and Go's differ.
	}
	if bits == 32 {
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(number)))
	} else {
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(number))
	}
	return nil
}

func (e *encoder) bytes(n *node, value any) error {
	logical := n.logical
	if e.inDefault {
		logical = logicalType{}
	}
	data, err := logical.parseBytes(value, n.size, e.isAvroJSON)
	e.stepsLeft -= int64(len(data))
	switch {
	case err != nil:
		return err
	case n.kind == kindBytes:
		e.count(len(data))
	case len(data) != n.size:
		return fmt.Errorf("expected %d bytes for %s, got %d", n.size, n, len(data))
	}
	e.out = append(e.out, data...)
	return nil
}

func (e *encoder) text(n *node, value any) error {
	text, ok := value.(string)
	if !ok {
		return mismatch(n, value)
	}
	if n.kind == kindString {
		e.count(len(text))
		e.out = append(e.out, text...)
		return nil
	}
	i, ok := n.positions[text]
	if !ok {
		return fmt.Errorf("%s is not one of the symbols %s", describe(text), listNames(n.symbols))
	}
	e.count(i)
	return nil
}

func (e *encoder) array(n *node, value any, depth int) error {
	items, ok := value.([]any)
	if !ok {
		return mismatch(n, value)
	}
	if len(items) > 0 {
		e.count(len(items))
	}
	for i, item := range items {
		if err := e.value(n.element, item, depth); err != nil {
			return within(indexStep(i), err)
		}
	}
	e.count(0)
	return nil
}

func (e *encoder) entries(n *node, value any, depth int) error {
	members, ok := value.(object)
	if !ok {
		return mismatch(n, value)
	}
	if len(members) > 0 {
		e.count(len(members))
	}
	for _, m := range members {
		e.stepsLeft -= int64(len(m.key))
		e.count(len(m.key))
		e.out = append(e.out, m.key...)
		if err := e.value(n.element, m.value, depth); err != nil {
			return within(keyStep(m.key), err)
		}
	}
	e.count(0)
	return nil
}

func (e *encoder) record(n *node, value any, depth int) error {
	members, ok := value.(object)
	if !ok {
		return mismatch(n, value)
	}
	e.stepsLeft -= int64(len(n.fields))
	given := make([]*member, len(n.fields))
	for i, m := range members {
		e.stepsLeft -= int64(1 + len(m.key))
		switch position, known := n.positions[m.key]; {
		case known && (given[position] == nil || e.inDefault):
			given[position] = &members[i]
		case known:
			return within("."+m.key, errors.New("the field is given twice"))
		case !e.inDefault: // Java ignores unknown fields in a default.
			return fmt.Errorf("the %s has no field %s", n, describe(m.key))
		}
	}
	for i, f := range n.fields {
		var err error
		if given[i] != nil {
			err = e.value(f.node, given[i].value, depth)
		} else {
			err = e.fieldDefault(f, depth)
		}
		if err != nil {
			return within("."+f.name, err)
		}
	}
	return nil
}

func (e *encoder) fieldDefault(f field, depth int) error {
	if !f.hasDefault {
		return errors.New("the field is missing and has no default")
	}
	defer func(before bool) { e.inDefault = before }(e.inDefault)
	e.inDefault = true
	return e.value(f.node, f.defaultValue, depth)
}

// branchRanks orders the attempts at an untagged value, so that a number is not rounded and a text does not
// become bytes if another branch can hold it. The kinds that are not listed come first.
var branchRanks = [kindFixed + 1]int{kindDouble: 1, kindBytes: 1, kindFixed: 1, kindFloat: 2}

// union encodes a tagged or an untagged value. If no branch accepts it, the error is that of the branch
// that the value was most likely meant for.
func (e *encoder) union(n *node, value any, depth int) error {
	var best error
	bestScore := 0
	members, isObject := value.(object)
	if len(members) == 1 && !e.inDefault {
		if i, isTag := n.positions[members[0].key]; isTag {
			if best = e.taggedBranch(n, i, members[0].value, depth); best == nil || errors.Is(best, schema.ErrLimit) {
				return best
			}
			bestScore = math.MaxInt
		}
	}
	for rank := range branchRanks[kindFloat] + 1 {
		e.stepsLeft -= int64(len(n.branches) / 8)
		for i, branch := range n.branches {
			isDue := e.inDefault && rank == 0 || !e.inDefault && rank == branchRanks[branch.kind]
			if !isDue || (branch.kind == kindNull) != (value == nil) {
				continue
			}
			err := e.branch(n, i, value, depth)
			if err == nil || errors.Is(err, schema.ErrLimit) {
				return err
			}
			score := 0
			if located, ok := errors.AsType[*pathError](err); ok {
				score = 1 + len(located.steps)
			} else if branch == n.soleBranch() || isObject && branch.kind == kindRecord {
				score = 1
			}
			if score > bestScore {
				best, bestScore = err, score
			}
		}
	}
	if best == nil {
		return mismatch(n, value)
	}
	return best
}

// taggedBranch is branch for a value with a tag. Decode prints decimals as numbers, so a tagged string has
// the bytes of Avro's JSON encoding, unless it is plainly an amount.
func (e *encoder) taggedBranch(n *node, i int, value any, depth int) error {
	if d := n.branches[i].logical.decimal; d != nil && !d.isPrinted(scalarText(value)) {
		defer func(before bool) { e.isAvroJSON = before }(e.isAvroJSON)
		e.isAvroJSON = true
	}
	return e.branch(n, i, value, depth)
}

// branch encodes value by branch i of a union. It leaves the output unchanged if it fails.
func (e *encoder) branch(n *node, i int, value any, depth int) error {
	start := len(e.out)
	e.count(i)
	err := e.value(n.branches[i], value, depth)
	if err != nil {
		e.out = e.out[:start]
		e.stepsLeft -= failedBranchSteps
	}
	return err
}
