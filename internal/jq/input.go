package jq

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/itchyny/gojq"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/textfile"
)

// Decoded is the result of decoding a key or a value by its schema. It is zero if the data names no schema.
type Decoded struct {
	JSON    []byte
	Err     error
	Unquote func(value any) any // If it is not nil, it gives the parsed JSON the numbers that it has as strings.
}

// variables are what an expression knows of a record beside its value, in the order of input.variables.
var variables = []string{"$key", "$headers", "$topic", "$partition", "$offset", "$timestamp"}

// input is a record in the types of gojq.
type input struct {
	value            any
	variables        []any
	valueErr, keyErr error
}

func (p *Program) load(record *kgo.Record, key, value Decoded) (in input) {
	switch {
	case !p.readsValue:
	case value.Err != nil:
		in.valueErr = fmt.Errorf("the value is not decoded: %w", value.Err)
	case value.JSON != nil:
		in.value, in.valueErr = p.meter.parseDecoded(value)
	case record.Value != nil:
		if in.value, in.valueErr = p.meter.parse(record.Value); errors.Is(in.valueErr, errNotJSON) {
			in.value = p.meter.text(record.Value) // See expression.catches.
		}
	}
	var keyValue any
	switch {
	case !p.readsKey:
	case key.Err != nil:
		in.keyErr = fmt.Errorf("the key is not decoded: %w", key.Err)
	case key.JSON != nil:
		keyValue, in.keyErr = p.meter.parseDecoded(key)
	default:
		keyValue = p.meter.text(record.Key)
	}
	var headers map[string]any
	if p.readsHeaders {
		headers = map[string]any{}
		for _, header := range record.Headers {
			if p.meter.charge(float64(memberBytes+len(header.Key))) == nil {
				headers[header.Key] = p.meter.text(header.Value)
			}
		}
	}
	in.variables = []any{
		keyValue, headers, record.Topic, int(record.Partition),
		json.Number(fmt.Sprint(record.Offset)), json.Number(fmt.Sprint(record.Timestamp.UnixMilli())),
	}
	return in
}

// text returns data as a string. It returns nil for null, and if the budget is exceeded.
func (m *meter) text(data []byte) any {
	if data == nil || m.charge(float64(len(data))) != nil {
		return nil
	}
	return string(data)
}

func (m *meter) parseDecoded(decoded Decoded) (any, error) {
	value, err := m.parse(decoded.JSON)
	if err != nil || decoded.Unquote == nil {
		return value, err
	}
	return decoded.Unquote(value), nil
}

// parse reads one JSON value. Numbers keep their digits.
func (m *meter) parse(data []byte) (value any, err error) {
	if err := m.charge(parseCost(data)); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(textfile.TrimMark(data)))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return nil, errNotJSON
	}
	if _, err := decoder.Token(); err != io.EOF {
		return nil, errNotJSON
	}
	return value, m.charge(m.size(value)) // That checks the depth and the digits.
}

var errNotJSON = errors.New("the value is not JSON")

// parseCost estimates the bytes that encoding/json takes for a text.
func parseCost(data []byte) float64 {
	const bufferFactor, objectBytes = 4, 350
	count := func(character byte) float64 { return float64(bytes.Count(data, []byte{character})) }
	return bufferFactor*float64(len(data)) + 2*valueBytes*(count(',')+count('[')) + objectBytes*count('{')
}

// readsInput reports whether a query may depend on its input. One that does not, such as $key == "a", also
// works for a value that is not JSON.
func readsInput(query *gojq.Query) bool {
	term := query.Term
	switch {
	case term == nil && query.Op == gojq.OpPipe && len(query.Patterns) == 0:
		return readsInput(query.Left)
	case term == nil:
		return query.Left == nil || readsInput(query.Left) || readsInput(query.Right)
	}
	for _, suffix := range term.SuffixList {
		if index := suffix.Index; index != nil && (index.Str != nil && index.Str.Queries != nil ||
			index.Start != nil && readsInput(index.Start) || index.End != nil && readsInput(index.End)) {
			return true
		}
	}
	switch term.Type {
	case gojq.TermTypeNull, gojq.TermTypeTrue, gojq.TermTypeFalse, gojq.TermTypeNumber:
		return false
	case gojq.TermTypeString:
		return term.Str.Queries != nil
	case gojq.TermTypeFunc:
		return term.Func.Name[0] != '$'
	case gojq.TermTypeQuery:
		return readsInput(term.Query)
	}
	return true
}
