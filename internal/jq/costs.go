package jq

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"

	"github.com/itchyny/gojq"
)

// Bounds of a value that a function walks through. Functions of gojq recurse on Go's stack, and arithmetic
// on integers takes quadratic time.
const (
	maxDepth  = 1000
	maxDigits = 400
)

var (
	errDepth  = fmt.Errorf("a value is nested more than %d levels deep", maxDepth)
	errDigits = fmt.Errorf("a number has more than %d digits", maxDigits)
	errIndex  = errors.New("an array cannot be used as an index; indices(ARRAY) finds its positions")
	errPath   = errors.New("a path may have only strings and numbers")
)

// The estimated bytes of the parts of a value.
const (
	valueBytes     = 32
	memberBytes    = 96 // of an object, without the text of the key
	characterBytes = 48 // of a string that is turned into an array
	escapeFactor   = 12 // A byte may be printed as \u0000, into a buffer that grows by copying.
	strftimeFactor = 400
)

// cost estimates the bytes that a function needs for an input and the values of its arguments.
type cost func(m *meter, input any, args []any) float64

// size returns the bytes of a value with all that it contains. A part that occurs twice counts twice, since
// a few instructions can build a value that is exponentially large in that sense. The walk ends as soon as
// the budget is exceeded.
func (m *meter) size(value any) float64 {
	total := 0.0
	m.addSize(&total, value, 0)
	return total
}

func (m *meter) addSize(total *float64, value any, depth int) {
	if *total += valueBytes; *total > float64(m.bytesLeft) {
		m.fail(ErrLimit)
	}
	if depth > maxDepth {
		m.fail(errDepth)
	}
	switch value := value.(type) {
	case string:
		*total += float64(len(value))
	case json.Number:
		m.addDigits(total, len(value))
	case *big.Int:
		m.addDigits(total, value.BitLen()*3/10)
	case []any:
		for i := 0; i < len(value) && m.err == nil; i++ {
			m.addSize(total, value[i], depth+1)
		}
	case map[string]any:
		for key, member := range value {
			if m.err != nil {
				return
			}
			*total += float64(memberBytes + len(key))
			m.addSize(total, member, depth+1)
		}
	}
}

func (m *meter) addDigits(total *float64, digits int) {
	if *total += float64(digits); digits > maxDigits {
		m.fail(errDigits)
	}
}

// shallowSize returns the bytes of a copy that shares the elements of a value.
func (m *meter) shallowSize(value any) float64 {
	switch value := value.(type) {
	case []any:
		return valueBytes * float64(len(value))
	case map[string]any:
		total := 0.0
		for key := range value {
			total += float64(memberBytes + len(key))
		}
		return total
	}
	return m.size(value)
}

// shallow is the cost of iterating over the input.
func shallow(m *meter, input any, _ []any) float64 {
	if !isContainer(input) {
		return 0
	}
	return m.shallowSize(input)
}

func isContainer(value any) bool {
	switch value.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// linear is the cost of one pass over the input and the arguments that may copy them.
func linear(m *meter, input any, args []any) float64 {
	total := m.size(input)
	for _, arg := range args {
		total += m.size(arg)
	}
	return 3 * total
}

// escaping is the cost of printing the input and the arguments.
func escaping(m *meter, input any, args []any) float64 {
	return escapeFactor * linear(m, input, args) / 3
}

// stringifying is the cost of tostring, which returns a string as it is.
func stringifying(m *meter, input any, args []any) float64 {
	if _, isString := input.(string); isString {
		return 0
	}
	return escaping(m, input, args)
}

// pairwise is the cost of combining each part of the input with each part of the argument.
func pairwise(m *meter, input any, args []any) float64 {
	return 2 * m.size(input) * m.size(args[0]) / valueBytes
}

// characterwise is like pairwise, for functions that treat strings as arrays of characters.
func characterwise(m *meter, input any, args []any) float64 {
	total := float64(characterBytes)
	for _, value := range append([]any{input}, args...) {
		if text, isString := value.(string); isString {
			total *= float64(len(text) + 1)
		} else {
			total *= m.size(value) / valueBytes
		}
	}
	return total
}

// ordering is the cost of sorting the input. The largest element may take part in every comparison, and gojq
// sorts the keys of both objects each time.
func ordering(m *meter, input any, _ []any) float64 {
	elements, _ := input.([]any)
	count, largest := float64(len(elements)), 0.0
	for _, element := range elements {
		if largest = max(largest, m.size(element)); m.err != nil || count*largest > float64(m.bytesLeft) {
			break
		}
	}
	return count * largest * math.Log2(count+2)
}

// parsing is the cost of fromjson.
func parsing(_ *meter, input any, _ []any) float64 {
	text, _ := input.(string)
	return parseCost([]byte(text))
}

// numeric refuses a text that is too long for tonumber.
func numeric(m *meter, input any, _ []any) (total float64) {
	if text, isString := input.(string); isString {
		m.addDigits(&total, len(text))
	}
	return total
}

// dating is the cost of strftime, whose directives can each ask for 1024 bytes of padding.
func dating(m *meter, _ any, args []any) float64 { return strftimeFactor * m.size(args[0]) }

// indexing refuses an array as an index, which is a search of quadratic time.
func indexing(m *meter, input any, _ []any) float64 {
	if _, isArray := input.([]any); isArray {
		m.fail(errIndex)
	}
	return 0
}

// descending is the cost of getpath. It refuses searches and slices, of which a path could have many.
func descending(m *meter, _ any, args []any) float64 {
	path, _ := args[0].([]any)
	for _, element := range path {
		if isContainer(element) {
			m.fail(errPath)
		}
	}
	return 3 * m.size(args[0])
}

// entering is the cost of the variables of a function. The argument is the number of its syntax nodes.
func entering(_ *meter, _ any, args []any) float64 {
	nodes, _ := gojq.ToFloat64(args[0])
	return valueBytes * nodes
}

// The following are the costs of operators, whose operands are the arguments.

func comparing(m *meter, _ any, operands []any) float64 {
	if isContainer(operands[0]) && isContainer(operands[1]) {
		return m.size(operands[0]) + m.size(operands[1])
	}
	return 0
}

func adding(m *meter, _ any, operands []any) float64 {
	return m.shallowSize(operands[0]) + m.shallowSize(operands[1])
}

func subtracting(m *meter, _ any, operands []any) float64 {
	return pairwise(m, operands[0], operands[1:])
}

func dividing(m *meter, _ any, operands []any) float64 {
	return characterwise(m, operands[0], operands[1:])
}

func multiplying(m *meter, _ any, operands []any) float64 {
	for i, operand := range operands {
		text, isString := operand.(string)
		if count, isNumber := gojq.ToFloat64(operands[1-i]); isString && isNumber && count > 0 {
			return float64(len(text)) * min(count, math.MaxInt32)
		}
	}
	return linear(m, nil, operands)
}
