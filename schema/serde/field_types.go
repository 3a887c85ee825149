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

// FieldType is what is known about the values of a field.
type FieldType struct {
	Unquoted bool // The field takes no string, but for example a number.
	Nullable bool
}

// FieldTypes describes the top-level fields, for input without types such as CSV. It follows no references.
func (e *Encoder) FieldTypes() map[string]FieldType {
	types := map[string]FieldType{}
	if e.parsed.Type() == schema.Protobuf {
		for name, value := range e.zeroValues() {
			types[name] = FieldType{Unquoted: value[0] != '"'}
		}
		return types
	}
	var document struct {
		Fields     []map[string]any // of Avro
		Properties map[string]any   // of JSON Schema
	}
	_ = json.Unmarshal([]byte(e.parsed.Canonical()), &document) // A schema of another shape has no fields.
	for _, field := range document.Fields {
		name, _ := field["name"].(string)
		types[name] = fieldTypeOf(field)
	}
	for name, property := range document.Properties {
		types[name] = fieldTypeOf(property)
	}
	return types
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

func fieldTypeOf(definition any) (found FieldType) {
	switch value := definition.(type) {
	case string:
		return FieldType{Unquoted: slices.Contains(unquotedTypes, value), Nullable: value == "null"}
	case map[string]any:
		return fieldTypeOf(value["type"])
	case []any:
		found.Unquoted = true
		for _, branch := range value {
			one := fieldTypeOf(branch)
			found = FieldType{Unquoted: found.Unquoted && one.Unquoted, Nullable: found.Nullable || one.Nullable}
		}
	}
	return found
}
