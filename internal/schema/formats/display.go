package formats

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Pretty formats the text of a schema for people, with a final newline. It indents Avro and JSON schemas,
// unless they are not plain JSON or the indentation would be many times larger than the text.
func Pretty(schemaType schema.Type, text string) string {
	text = strings.TrimSpace(strings.ReplaceAll(textfile.TrimMark(text), "\r\n", "\n"))
	if schemaType == schema.Protobuf || !IndentationFits(text, 1<<20+8*int64(len(text))) {
		return text + "\n"
	}
	var indented bytes.Buffer
	if json.Indent(&indented, []byte(text), "", "  ") != nil {
		return text + "\n"
	}
	return indented.String() + "\n"
}

// IndentationFits reports whether indenting a JSON text adds at most about limit spaces.
func IndentationFits[T string | []byte](text T, limit int64) bool {
	total, depth, inString := int64(0), int64(0), false
	for i := 0; i < len(text) && total <= limit; i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			depth++
			total += 4 * depth // This counts the line of the closing bracket too.
		case c == '}' || c == ']':
			depth--
		case c == ',':
			total += 2 * depth
		}
	}
	return total <= limit
}

// Diff returns the unified difference between two results of Pretty. It is empty if they are equal.
func Diff(oldLabel, newLabel, oldPretty, newPretty string) string {
	return udiff.Unified(oldLabel, newLabel, oldPretty, newPretty)
}
