package formats

import (
	"encoding/json"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/jsonschema"
)

// SortKeys returns a text that is the same for Avro or JSON schemas that differ only in the order of keys
// and in the spelling of strings and numbers. It returns "" for Protobuf.
func SortKeys(parsed schema.Schema) string {
	if parsed.Type() == schema.Protobuf {
		return ""
	}
	return jsonschema.NormalJSON(parsed.Canonical())
}

// HasSortedKeys reports whether text is JSON in which the keys of each object are sorted, which is how
// Karapace stores Avro and JSON schemas. The text must be within schema.MaxLimits.
func HasSortedKeys(text string) bool {
	tokens := json.NewDecoder(strings.NewReader(text))
	tokens.UseNumber()
	return readsSorted(tokens)
}

// readsSorted reads one value, and stops at the first key that is out of order.
func readsSorted(tokens *json.Decoder) bool {
	token, err := tokens.Token()
	opening, isNested := token.(json.Delim)
	if !isNested {
		return err == nil
	}
	for previous := ""; tokens.More(); {
		if opening == '{' {
			token, err := tokens.Token()
			key, _ := token.(string)
			if err != nil || key < previous {
				return false
			}
			previous = key
		}
		if !readsSorted(tokens) {
			return false
		}
	}
	_, err = tokens.Token()
	return err == nil
}
