package records

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/internal/schema/jsonschema"
)

// jsonNumber is a number in a JSON text.
type jsonNumber struct {
	text  string
	float float64
	path  jsontext.Pointer
	end   int // It is the offset behind the number.
}

// numbersOf yields the numbers that a float64 can hold. It ends at a syntax error, which the encoder reports.
func numbersOf(json []byte) iter.Seq[jsonNumber] {
	return func(yield func(jsonNumber) bool) {
		in := jsontext.NewDecoder(bytes.NewReader(json))
		for token, err := in.ReadToken(); err == nil; token, err = in.ReadToken() {
			if token.Kind() != '0' {
				continue
			}
			text := token.String()
			float, err := strconv.ParseFloat(text, 64)
			if err == nil && !yield(jsonNumber{text, float, in.StackPointer(), int(in.InputOffset())}) {
				return
			}
		}
	}
}

func isSameNumber(a, b string) bool {
	return a == b || jsonschema.NormalJSON(a) == jsonschema.NormalJSON(b)
}

// mayBeRounded reports whether a program that has only the float64 could have printed the number.
func (n jsonNumber) mayBeRounded() bool {
	return isSameNumber(n.text, strconv.FormatFloat(n.float, 'e', -1, 64)) ||
		isSameNumber(n.text, strconv.FormatFloat(n.float, 'e', 16, 64)) ||
		isSameNumber(n.text, strconv.FormatFloat(n.float, 'f', 0, 64))
}

// restoreRounded returns edited with the numbers of original in place of those that were only rounded to a
// float64, as jq 1.6 and JavaScript do. A number is looked for at its own path first, and then at any other,
// since an edit may have moved it.
func restoreRounded(original, edited []byte) ([]byte, error) {
	byPath, byFloat := map[jsontext.Pointer]jsonNumber{}, map[float64][]string{}
	for number := range numbersOf(original) {
		byPath[number.path] = number
		known := byFloat[number.float]
		if len(known) == 0 || len(known) == 1 && !isSameNumber(known[0], number.text) {
			byFloat[number.float] = append(known, number.text) // Two of them show that it is ambiguous.
		}
	}
	var result []byte
	copied := 0
	for number := range numbersOf(edited) {
		sources := byFloat[number.float]
		if before, found := byPath[number.path]; found && before.float == number.float {
			sources = []string{before.text}
		}
		switch {
		case len(sources) == 0, len(sources) == 1 && isSameNumber(sources[0], number.text):
		case !number.mayBeRounded():
		case len(sources) > 1:
			return nil, fmt.Errorf("%.40s may be %.40s or %.40s, rounded: edit it with a program that keeps "+
				"all digits", number.text, sources[0], sources[1])
		default:
			result = append(append(result, edited[copied:number.end-len(number.text)]...), sources[0]...)
			copied = number.end
		}
	}
	return slices.Concat(result, edited[copied:]), nil
}
