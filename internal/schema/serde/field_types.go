package serde

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/schema"
)

// unquotedTypes are the types of Avro and JSON Schema whose values are not JSON strings.
var unquotedTypes = []string{
	"null", "boolean", "int", "long", "float", "double", "integer", "number", "array", "map", "record", "object",
}

// FieldType is what is known about the values of a field.
type FieldType struct {
	Unquoted bool // The field takes no string, but for example a number.
	Named    bool // The type is defined elsewhere, and may be an object or an array.
	Nullable bool
}

// FieldTypes describes top-level fields, for input without types such as CSV. It follows no references.
func (e *Encoder) FieldTypes(names []string) map[string]FieldType {
	types := map[string]FieldType{}
	if e.parsed.Type() == schema.Protobuf {
		for _, name := range names {
			types[name] = e.protobufFieldType(name)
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

// protobufFieldType tries which values a field accepts. It finds nothing in a message with required fields.
func (e *Encoder) protobufFieldType(name string) FieldType {
	accepts := func(value string) bool {
		_, err := e.parsed.Encode(fmt.Appendf(nil, "{%q:%s}", name, value), e.message)
		return err == nil
	}
	if accepts(`""`) || !accepts("null") {
		return FieldType{}
	}
	isScalar := accepts("true") || accepts(`"0"`)
	return FieldType{Unquoted: isScalar, Named: !isScalar}
}

func fieldTypeOf(definition any) (found FieldType) {
	switch value := definition.(type) {
	case string:
		found = FieldType{Unquoted: slices.Contains(unquotedTypes, value), Nullable: value == "null"}
		found.Named = !found.Unquoted && !slices.Contains([]string{"string", "bytes", "fixed"}, value)
	case map[string]any:
		for _, keyword := range []string{"type", "anyOf", "oneOf"} {
			if value[keyword] != nil {
				return fieldTypeOf(value[keyword])
			}
		}
		found.Named = value["$ref"] != nil
	case []any:
		found.Unquoted, found.Named = true, true
		for _, branch := range value {
			one := fieldTypeOf(branch)
			found.Unquoted, found.Nullable = found.Unquoted && one.Unquoted, found.Nullable || one.Nullable
			found.Named = found.Named && (one.Named || one.Unquoted)
		}
	}
	return found
}
