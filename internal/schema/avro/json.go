package avro

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/chronik-go/chronik/internal/schema"
)

// object is a JSON object that keeps the order of its members. The other JSON values are nil, bool,
// json.Number, string and []any.
type object []member

type member struct {
	key   string
	value any
}

// lookup returns the value of the last member with the key.
func (o object) lookup(key string) (value any, found bool) {
	for i := len(o) - 1; i >= 0; i-- {
		if o[i].key == key {
			return o[i].value, true
		}
	}
	return nil, false
}

func (o object) get(key string) any {
	value, _ := o.lookup(key)
	return value
}

// distinct returns a copy in which a repeated key has its first position and its last value, as in Java.
func (o object) distinct() object {
	result, positions := make(object, 0, len(o)), map[string]int{}
	for _, m := range o {
		if i, seen := positions[m.key]; seen {
			result[i] = m
			continue
		}
		positions[m.key] = len(result)
		result = append(result, m)
	}
	return result
}

// parseJSON parses one JSON value, which may have comments.
func parseJSON(text []byte, depthLimit int) (any, error) {
	text = bytes.Clone(text)
	if !utf8.Valid(text) {
		return nil, errors.New("invalid JSON: the text is not valid UTF-8")
	}
	if depth := blankComments(text); depth > depthLimit {
		return nil, fmt.Errorf("%w: the JSON is nested %d levels deep, and at most %d are allowed",
			schema.ErrLimit, depth, depthLimit)
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(json.RawMessage))); ok {
		before := text[:max(0, syntax.Offset-1)]
		return nil, fmt.Errorf("invalid JSON at line %d, column %d: %w",
			1+bytes.Count(before, []byte("\n")), len(before)-bytes.LastIndexByte(before, '\n'), syntax)
	}
	tokens := json.NewDecoder(bytes.NewReader(text))
	tokens.UseNumber()
	return readJSON(tokens)
}

// blankComments overwrites the comments of a JSON text with spaces, and returns the text's nesting depth.
func blankComments(text []byte) (deepest int) {
	depth, inString := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			depth++
			deepest = max(deepest, depth)
		case c == '}' || c == ']':
			depth--
		case c == '/':
			length := commentLength(text[i:])
			if length == 0 {
				return deepest // The JSON parser reports the slash.
			}
			for j := i; j < i+length; j++ {
				if text[j] != '\n' {
					text[j] = ' '
				}
			}
		}
	}
	return deepest
}

// commentLength returns the length of the comment at the start of text, or 0 if there is no complete one.
func commentLength(text []byte) int {
	if bytes.HasPrefix(text, []byte("//")) {
		if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
			return end
		}
		return len(text)
	}
	if body, ok := bytes.CutPrefix(text, []byte("/*")); ok {
		if end := bytes.Index(body, []byte("*/")); end >= 0 {
			return end + len("/**/")
		}
	}
	return 0
}

// readJSON reads the next value of a text whose syntax and depth have been checked.
func readJSON(tokens *json.Decoder) (any, error) {
	token, err := tokens.Token()
	opening, nested := token.(json.Delim)
	if !nested {
		return token, err
	}
	var values []any
	for tokens.More() {
		value, err := readJSON(tokens)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	if _, err := tokens.Token(); err != nil || opening == '[' {
		return values, err
	}
	members := make(object, len(values)/2)
	for i := range members {
		members[i] = member{values[2*i].(string), values[2*i+1]}
	}
	return members, nil
}

var shortEscapes = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\f': 'f', '\n': 'n', '\r': 'r', '\t': 't'}

// appendQuoted appends a JSON string with the escapes that Java writes. If raw is set, text is not UTF-8,
// and each byte becomes one code point.
func appendQuoted[T string | []byte](out []byte, text T, raw bool) []byte {
	const digits = "0123456789ABCDEF"
	out = append(out, '"')
	for i := range len(text) {
		switch c := text[i]; {
		case shortEscapes[c] != 0:
			out = append(out, '\\', shortEscapes[c])
		case c < ' ' || raw && c > '~':
			out = append(out, '\\', 'u', '0', '0', digits[c>>4], digits[c&15])
		default:
			out = append(out, c)
		}
	}
	return append(out, '"')
}

// describe returns a short description of a JSON value for an error message.
func describe(value any) string {
	switch value := value.(type) {
	case nil:
		return "null"
	case object:
		return "an object"
	case []any:
		return "an array"
	case string:
		return fmt.Sprintf("%.80q", value)
	}
	return fmt.Sprintf("%.80v", value)
}
