package serde

import (
	"encoding/json"
	"slices"

	"github.com/chronik-go/chronik/schema"
)

// unquotedTypes are the types of Avro and JSON Schema whose values are not JSON strings.
var unquotedTypes = []string{
	"null", "boolean", "int", "long", "float", "double", "integer", "number", "array", "map", "record", "object",
}

// UnquotedFields returns the top-level fields that are known to take no string, such as numbers. It is for
// input without types, like CSV. It does not follow references.
func (e *Encoder) UnquotedFields() map[string]bool {
	unquoted := map[string]bool{}
	if e.parsed.Type() == schema.Protobuf {
		for name, value := range e.zeroValues() {
			unquoted[name] = value[0] != '"'
		}
		return unquoted
	}
	var document struct {
		Fields     []map[string]any // of Avro
		Properties map[string]any   // of JSON Schema
	}
	_ = json.Unmarshal([]byte(e.parsed.Canonical()), &document) // A schema of another shape has no fields.
	for _, field := range document.Fields {
		name, _ := field["name"].(string)
		unquoted[name] = isUnquoted(field)
	}
	for name, property := range document.Properties {
		unquoted[name] = isUnquoted(property)
	}
	return unquoted
}

// zeroValues returns the fields of an empty Protobuf message, or nil if the message has required fields.
func (e *Encoder) zeroValues() (fields map[string]json.RawMessage) {
	payload, err := e.parsed.Encode([]byte("{}"), e.message)
	if err != nil {
		return nil
	}
	if decoded, err := e.parsed.Decode(payload); err != nil || json.Unmarshal(decoded, &fields) != nil {
		return nil
	}
	return fields
}

func isUnquoted(definition any) bool {
	switch value := definition.(type) {
	case string:
		return slices.Contains(unquotedTypes, value)
	case map[string]any:
		return isUnquoted(value["type"])
	case []any:
		return !slices.ContainsFunc(value, func(branch any) bool { return !isUnquoted(branch) })
	}
	return false
}
