package jq

import (
	"strings"

	"github.com/itchyny/gojq"

	"github.com/chronik-go/chronik/internal/lazy"
)

// MaxColumns bounds the columns of a Program.
const MaxColumns = 32

// Cell is the result of a column for one record. Several results of the expression become an array, and no
// result becomes null.
type Cell struct {
	JSON     []byte // It is null if Err is set.
	Text     string // A string without its quotes, or else the JSON.
	IsString bool
	Err      error
}

// IsNull reports whether the cell has no value.
func (c Cell) IsNull() bool { return !c.IsString && c.Text == "null" }

func cellOf(value any, err error) Cell {
	if err != nil {
		value = nil
	}
	encoded, _ := gojq.Marshal(value) // It returns no error.
	text, isString := value.(string)
	if !isString {
		text = string(encoded)
	}
	return Cell{JSON: encoded, Text: text, IsString: isString, Err: err}
}

// splitColumns splits a list at the commas that are outside brackets and strings. The comma of jq would not
// do: it binds tighter than the pipe, so that ".id, .items | length" would be one column.
func splitColumns(list string) (columns []string) {
	var open []byte // The brackets and quotes that are not closed yet.
	start := 0
	for i := 0; i < len(list); i++ {
		inString := len(open) > 0 && open[len(open)-1] == '"'
		switch character := list[i]; {
		case inString && character == '\\':
			if i++; i < len(list) && list[i] == '(' {
				open = append(open, '(')
			}
		case inString && character == '"', !inString && len(open) > 0 && strings.IndexByte(")]}", character) >= 0:
			open = open[:len(open)-1]
		case !inString && strings.IndexByte(`([{"`, character) >= 0:
			open = append(open, character)
		case character == ',' && len(open) == 0:
			columns, start = append(columns, list[start:i]), i+1
		}
	}
	return append(columns, list[start:])
}

var (
	titledColumn = lazy.Regexp(`(?s)^([\pL\pN_][\pL\pN_ .-]*?)\s*=([^=].*)$`)
	plainPath    = lazy.Regexp(`^[.$](\w[\w.]*)$`)
)

// titleOf splits TITLE=EXPRESSION. The default title is the expression, and that of .a.b or $a.b is a.b.
func titleOf(column string) (title, expression string) {
	column = strings.TrimSpace(column)
	if parts := titledColumn().FindStringSubmatch(column); parts != nil {
		return parts[1], parts[2]
	}
	return plainPath().ReplaceAllString(column, "$1"), column
}
