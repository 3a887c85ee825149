package jsonschema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	library "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Arithmetic is exact, so its cost grows with the digits and the exponent. Every float64 fits the limits.
const (
	maxDigits      = 400
	maxExponent    = 400
	maxNumberBytes = 1000
)

// decodeJSON returns the one value in text, and the number of object members that the text spells out.
func decodeJSON(text []byte, maxDepth int) (value any, members int, err error) {
	text = textfile.TrimMark(text)
	if !utf8.Valid(text) {
		return nil, 0, errors.New("invalid JSON: the text is not UTF-8")
	}
	if members, err = scan(text, maxDepth); err != nil {
		return nil, 0, err
	}
	value, err = library.UnmarshalJSON(bytes.NewReader(text))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		line := 1 + bytes.Count(text[:min(int(syntax.Offset), len(text))], []byte("\n"))
		return nil, 0, fmt.Errorf("invalid JSON in line %d: %w", line, err)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("invalid JSON: the text is not exactly one value: %v", err)
	}
	return value, members, nil
}

// scan checks the limits on nesting and on numbers, and counts object members. It does not check the syntax.
func scan(text []byte, maxDepth int) (members int, err error) {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case c == ':':
			members++
		case c == '{' || c == '[':
			if depth++; depth > maxDepth {
				return 0, fmt.Errorf("%w: the JSON is nested deeper than %d levels", schema.ErrLimit, maxDepth)
			}
		case c == '}' || c == ']':
			depth--
		case c >= '0' && c <= '9':
			number := text[i : len(text)-len(bytes.TrimLeft(text[i:], "0123456789.eE+-"))]
			digits, point := splitNumber(string(number))
			if len(number) > maxNumberBytes || len(digits) > maxDigits || max(point-1, 1-point) > maxExponent {
				return 0, fmt.Errorf("%w: the number %.30s has more than %d digits or an exponent beyond %d",
					schema.ErrLimit, number, maxDigits, maxExponent)
			}
			i += len(number) - 1
		}
	}
	return members, nil
}

// splitNumber returns the significant digits of a number, whose magnitude is 0.digits times 10^point. Zero
// has no digits.
func splitNumber(number string) (digits string, point int) {
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		exponent, _ := strconv.ParseInt(number[i+1:], 10, 24) // Out of range, the result is the nearest limit.
		number, point = number[:i], int(exponent)
	}
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(number, "-"), ".")
	digits = strings.TrimLeft(whole+fraction, "0")
	return strings.TrimRight(digits, "0"), point + len(digits) - len(fraction)
}

// normalNumber returns the same spelling for all numbers of equal value.
func normalNumber(number string) string {
	digits, point := splitNumber(number)
	switch {
	case digits == "":
		return "0"
	case number[0] == '-':
		return "-" + normalNumber(number[1:])
	case point > len(digits)+20 || point < -6:
		return strings.TrimSuffix(digits[:1]+"."+digits[1:], ".") + "e" + strconv.Itoa(point-1)
	case point <= 0:
		return "0." + strings.Repeat("0", -point) + digits
	case point < len(digits):
		return digits[:point] + "." + digits[point:]
	}
	return digits + strings.Repeat("0", point-len(digits))
}

func compact(text []byte) ([]byte, error) {
	var out bytes.Buffer
	err := json.Compact(&out, textfile.TrimMark(text))
	return out.Bytes(), err
}

// normalText returns JSON that is the same for two values exactly if JSON Schema considers them equal.
func normalText(value any) string {
	needsEncoder := func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
	if text, ok := value.(string); ok && !strings.ContainsFunc(text, needsEncoder) {
		return `"` + text + `"`
	}
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(withNormalNumbers(value)) // A decoded value can always be encoded.
	return strings.TrimSuffix(out.String(), "\n")
}

func withNormalNumbers(value any) any {
	switch value := value.(type) {
	case json.Number:
		return json.Number(normalNumber(string(value)))
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = withNormalNumbers(item)
		}
		return items
	case map[string]any:
		members := make(map[string]any, len(value))
		for name, member := range value {
			members[name] = withNormalNumbers(member)
		}
		return members
	}
	return value
}

func countMembers(value any) (count int) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			count += countMembers(item)
		}
	case map[string]any:
		for _, member := range value {
			count += 1 + countMembers(member)
		}
	}
	return count
}

func stringMember(value any, name string) string {
	object, _ := value.(map[string]any)
	text, _ := object[name].(string)
	return text
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
